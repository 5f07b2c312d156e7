import assert from 'node:assert/strict';
import { judgedCluster } from '../../../../src/runtime/cluster/verdictSources';
import { backupsOf } from '../../../../src/core/backups/backup';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { knownFoldersOf } from '../../../../src/core/mountedFolders/knownFolders';
import type { BackupFile } from '../../../../src/core/model/model';
import { verdictLabel } from '../../../../src/sheets/verdict';
import { systemById } from '../../../../src/systems/registry';
import { made, NOW } from '../backups/files';

const LIBRARY = { node: 'a', path: '/srv/shop/library' };
const MEDIA = { node: 'a', path: '/mnt/media', undecided: 'outside' };
const SCANS = { node: 'a', path: '/srv/shop/scans', undecided: 'large' };
const LACKING = made(1, { folders: [LIBRARY, MEDIA, { ...MEDIA, node: 'b' }, SCANS] });

function verdictWith(folders: object | undefined, ...files: BackupFile[]) {
  const config = { name: 'prod', system: 'swarm', backupFolder: '/b', connection: { folders } };
  const list = { backups: backupsOf(files), vanished: [], unknown: [] };
  return verdictOf(
    list,
    judgedCluster({ ...config, encryption: 'none' }, systemById(config.system)),
    NOW,
  );
}

describe('The verdict of a cluster with mounted folders', () => {
  it('is at risk while folders are undecided, and names each path once', () => {
    const verdict = verdictWith(undefined, LACKING);
    assert.equal(verdictLabel(verdict, NOW), 'At risk · 2 folders not backed up');
    assert.match(verdict.reasons[0]?.text ?? '', /: \/mnt\/media, \/srv\/shop\/scans\.$/);
    assert.match(verdict.reasons[0]?.next ?? '', /"cluster-backup manage folders prod"/);
  });

  it('is restorable as soon as they are excluded', () => {
    assert.equal(verdictWith({ exclude: ['/mnt', 'scans/'] }, LACKING).state, 'restorable');
  });

  it('asks for a backup after a folder was included, until one has it', () => {
    const decided = { include: ['/mnt/'], exclude: ['scans/'] };
    const [reason, ...others] = verdictWith(decided, LACKING).reasons;
    assert.deepEqual([reason?.code, others], ['foldersPending', []]);
    assert.match(reason?.next ?? '', /"cluster-backup backup prod"/);
    const next = made(0.5, { folders: [LIBRARY, { node: 'a', path: MEDIA.path }] });
    assert.equal(verdictWith(decided, LACKING, next).state, 'restorable');
  });

  it('stays at risk after a safety backup, and after a backup of one object', () => {
    const safety = made(0.5, { origin: { kind: 'safety' } });
    const single = made(0.2, { scope: { only: [{ kind: 'volume', name: 'data' }] } });
    assert.equal(verdictWith(undefined, LACKING, safety, single).state, 'atRisk');
  });

  it('calls a file a file, and does not fail on an odd path in a manifest', () => {
    const odd = ['', '//', '../up'].map((path) => ({ ...MEDIA, path }));
    const backup = made(1, { folders: [...odd, { ...MEDIA, isFile: true }] });
    assert.equal(
      verdictWith({ exclude: ['media/'] }, backup).reasons[0]?.label,
      '3 folders and 1 file not backed up',
    );
  });
});

describe('The known folders', () => {
  it('include those that newer backups do not list', () => {
    const away = { ...LIBRARY, node: 'b' };
    const known = knownFoldersOf([{}, { folders: [LIBRARY] }, { folders: [away, SCANS] }]);
    assert.deepEqual(known, [away, SCANS, LIBRARY]);
  });

  it('have the newest state of each', () => {
    const included = { node: 'a', path: SCANS.path };
    assert.deepEqual(knownFoldersOf([{ folders: [included] }, { folders: [SCANS] }]), [included]);
  });
});
