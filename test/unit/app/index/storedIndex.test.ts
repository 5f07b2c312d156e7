import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { openClusterIndex, readListing } from '../../../../src/app/index/clusterIndex';
import { repositoryRoot, temporaryFolder } from '../../../programs/folders';
import { coreContext } from '../../core/mocks';

describe('an index file of version 2, as it was released', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  beforeEach(async () => {
    folder = await temporaryFolder('index');
    await cp(join(repositoryRoot, 'test/support/stored/index2'), folder.path, { recursive: true });
  });
  afterEach(() => folder.remove());

  for (const [cluster, type] of [
    ['prod', 'Consul'],
    ['shop', 'a swarm'],
  ] as const) {
    it(`opens, and has the fingerprints that the walker computes for ${type}`, async () => {
      const [backupFolder, context] = [folder.path, coreContext()];
      const index = await openClusterIndex({ backupFolder, cluster, decryption: {} }, context);
      assert.ok(index.backups.length > 0);
      for (const { id } of index.backups.map(({ manifest }) => manifest)) {
        const source = { kind: 'backup', backupFolder, id } as const;
        const table = index.table.withTemporary('now', await readListing(source, {}, context));
        const compared = await table.compare(id, 'now', context.signal);
        assert.deepEqual(compared, { differences: [], notCompared: 0 });
        const { entries } = table.tree(id).list('', { limit: Infinity });
        assert.ok(entries.length > 2);
        assert.deepEqual(table.tree('now').list('', { limit: Infinity }).entries, entries);
      }
    });
  }
});
