import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { openClusterIndex } from '../../../../src/runtime/indexing/clusterIndex';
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
    it(`is made again, because its fingerprints for ${type} are not comparable`, async () => {
      const location = { backupFolder: folder.path, cluster, decryption: {} };
      const index = await openClusterIndex(location, coreContext());
      assert.ok(index.backups.length > 0);
      assert.deepEqual(index.table.backups, []);
      assert.deepEqual(await index.complete(), { unread: [] });
      const { table } = await openClusterIndex(location, coreContext());
      assert.equal(table.backups.length, index.backups.length);
      // Released versions ignore a file of any other version.
      assert.match(await readFile(join(folder.path, cluster, '.notes'), 'utf8'), /^\{"version":6,/);
    });
  }
});
