import assert from 'node:assert/strict';
import type { BackupFile } from '../../../../../src/core/model/model';
import { guardClusterChange } from '../../../../../src/core/operations/backup/clusterCheck';
import type { BackupFolder, ClusterDependencies } from '../../../../../src/core/ports';
import { backup, OTHER_ID } from '../../../cli/mocks';
import { mockRecords } from '../../../../support/mockRecords';

const LATER = { id: OTHER_ID, created: '2026-11-21T00:00:00.000Z' };
const ofLost = backup({ source: { uid: 'lost' } });
const ofThis = backup({ source: { uid: 'this' }, ...LATER });
const safety = backup({ ...ofThis.manifest, origin: { kind: 'safety' } });

function guard(
  files: BackupFile[],
  {
    inFolder = [] as BackupFile[],
    unknown = [] as string[],
    expected = files,
    isRecovered = false,
    isManual = false,
    definition = {},
  } = {},
): Promise<void> {
  const backupFolder: Pick<BackupFolder, 'list' | 'records' | 'problems'> = {
    problems: () => [],
    list: () => Promise.resolve(inFolder),
    records: mockRecords({
      takeover: { read: () => Promise.resolve(isRecovered ? { awaitsRestore: false } : undefined) },
    }),
  };
  const listCopies = () => Promise.resolve({ files, expected, unknown });
  return guardClusterChange(
    {
      name: 'prod',
      backupFolder,
      definition,
      listCopies,
      encryption: { kind: 'none' },
    } as unknown as ClusterDependencies,
    ({ uid }) => uid === 'this',
    isManual ? {} : { origin: { kind: 'schedule', schedule: '1d' } },
    { signal: new AbortController().signal, clock: { now: () => new Date() } },
  );
}

describe('The first scheduled backup in a backup folder', () => {
  it('is refused if the newest copy is of another cluster, also after a safety backup', async () => {
    await assert.rejects(guard([ofLost]), /is of another cluster/);
    await assert.rejects(guard([safety, ofLost], { inFolder: [safety] }), /is of another cluster/);
  });

  it('is refused while no copy is known and a location is not readable', async () => {
    await assert.rejects(guard([], { unknown: ['Wrong keys.'] }), /not known.*Wrong keys/);
  });

  it('is made for a first cluster, for the same one, and for a confirmed one', async () => {
    await assert.doesNotReject(guard([]));
    await assert.doesNotReject(guard([ofLost, ofThis], { unknown: ['No response.'] }));
    await assert.doesNotReject(guard([ofLost], { inFolder: [ofThis] }));
    await assert.doesNotReject(guard([ofLost], { isRecovered: true }));
  });
});

describe('The first manual backup in a backup folder', () => {
  const strict = { isManual: true, definition: { isSameCluster: () => false } };

  it('is compared with the copies only if the cluster type asks for that', async () => {
    await assert.rejects(guard([ofLost], strict), /is of another cluster/);
    await assert.doesNotReject(guard([ofLost], { isManual: true }));
  });

  it('is compared with the copies of a machine that this one may replace', async () => {
    await assert.rejects(guard([], { ...strict, expected: [ofLost] }), /is of another cluster/);
  });

  it('is made while a location is not readable', async () => {
    await assert.doesNotReject(guard([], { ...strict, unknown: ['Wrong keys.'] }));
  });
});
