import assert from 'node:assert/strict';
import { backupsOf } from '../../../../src/core/backups/backup';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import type { FolderRetention } from '../../../../src/core/config/policy';
import type { BackupFile } from '../../../../src/core/model/model';
import { manifestOfCopy } from '../../../../src/core/operations/copy/copyFiles';
import { planRemoval } from '../../../../src/core/operations/prune/deleteBackup';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { decideRetention } from '../../../../src/core/retention/decide';
import { forecastBackupFolder } from '../../../../src/core/retention/forecastBackupFolder';
import { backupSheet } from '../../../../src/sheets/backup';
import { backupsTable } from '../../../../src/sheets/backupsTable';
import { made, NOW } from '../backups/files';
import { mockRecords } from '../../../support/mockRecords';

const PLACES = ['volume/node1/data'];
const SAFETY = {
  origin: { kind: 'safety' as const },
  scope: { parts: ['definitions', 'volumes'], only: [{ kind: 'volume', name: 'data' }] },
};

const verdictFor = (...files: BackupFile[]) =>
  verdictOf(
    { backups: backupsOf(files), vanished: [], unknown: [] },
    { name: 'prod', key: '' },
    NOW,
  );
const decideOldest = (policy: FolderRetention, ...files: BackupFile[]) =>
  decideRetention(policy, backupsOf(files), NOW).decisions.at(-1);

describe('A backup of half-restored data', () => {
  const good = made(9);
  const mixed = made(1, { halfRestored: PLACES, incomplete: PLACES });

  it('is not the last good one, and puts the cluster at risk', () => {
    const { state, backup, reasons } = verdictFor(good, mixed);
    assert.deepEqual(
      [state, backup?.id, reasons.map(({ code }) => code)],
      ['atRisk', good.manifest.id, ['halfRestored']],
    );
    assert.match(reasons[0]?.next ?? '', /^To save .*"cluster-backup backup prod"/);
    const during = verdictFor(made(9, { neededBy: ['prod'] }), mixed);
    assert.match(during.reasons[1]?.next ?? '', /"cluster-backup repair prod"/);
    assert.equal(verdictFor(mixed).state, 'atRisk');
    assert.equal(decideOldest({ maxBackups: 1 }, good, mixed)?.keep, true);
  });

  it('reports no loss, and leaves the comparison to the next backup', () => {
    const storing = (files: number) => ({ 'volume/node1/data': { files, bytes: files * 1e6 } });
    const { manifest } = made(9, { inventory: { stored: storing(50) } });
    const isExcluded = () => false;
    for (const stored of [{}, storing(0)]) {
      const inventory = nextInventory({ stored, isExcluded }, [manifest], { halfRestored: PLACES });
      assert.deepEqual(
        inventory.lost?.map(({ cause }) => cause),
        ['unread'],
      );
      const earlier = [made(1, { inventory }).manifest, manifest];
      const lossWith = (files: number) =>
        nextInventory({ stored: storing(files), isExcluded }, earlier).lost?.[0]?.cause;
      assert.deepEqual([lossWith(50), lossWith(0)], [undefined, 'emptied']);
    }
  });

  it('is shown as such, also as a safety backup', () => {
    for (const file of [mixed, made(1, { ...SAFETY, halfRestored: PLACES })]) {
      assert.equal(backupSheet(file).verdict.tone, 'warning');
      assert.doesNotMatch(JSON.stringify(backupSheet(file)), /Missing|INCOMPLETE/);
      assert.match(JSON.stringify(backupsTable(backupsOf([file]), NOW)), /HALF RESTORED/);
    }
  });
});

describe('A backup that an unfinished restore needs', () => {
  const needed = made(9, { ...SAFETY, neededBy: ['prod'] });

  it('is kept by every policy', () => {
    const policy = { manualCount: 0, maxBackups: 1 };
    const { keep, why } = decideOldest(policy, needed, made(1)) ?? {};
    assert.deepEqual([keep, why], [true, 'an unfinished restore needs it']);
    const [forecast] = forecastBackupFolder(policy, backupsOf([needed, made(1)]), NOW, NOW).backups;
    assert.deepEqual([forecast?.id, forecast?.until], [needed.manifest.id, undefined]);
  });

  it('is deleted by hand only after a warning', () => {
    const all = backupsOf([needed, made(1)]);
    const [plan] = planRemoval(all.slice(1), all, {}, NOW);
    assert.deepEqual(
      plan?.items.map(({ code }) => code),
      ['vault.neededByRestore'],
    );
  });

  it('puts only the restored cluster at risk', () => {
    assert.equal(verdictFor(needed, made(1)).reasons[0]?.code, 'unfinishedRestore');
    assert.equal(verdictFor(made(1, { neededBy: ['test'] })).state, 'restorable');
  });

  it('has copies that can expire', async () => {
    const mockFolder = { id: () => Promise.resolve(undefined), records: mockRecords() };
    assert.equal((await manifestOfCopy(mockFolder, needed.manifest)).neededBy, undefined);
  });

  it('is not displaced afterwards by the safety backups of further attempts', () => {
    const files = [
      made(9, SAFETY),
      made(8, { ...SAFETY, halfRestored: PLACES }),
      made(7, { ...SAFETY, incomplete: PLACES }),
      made(6, { ...SAFETY, scope: { parts: ['definitions'] } }),
      made(1),
    ];
    assert.equal(decideOldest({ manualCount: 1 }, ...files)?.keep, true);
    assert.equal(decideOldest({ manualCount: 1 }, ...files, made(2, SAFETY))?.keep, false);
  });
});
