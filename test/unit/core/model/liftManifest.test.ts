import assert from 'node:assert/strict';
import type { Inventory } from '../../../../src/core/model/inventory';
import { liftManifest } from '../../../../src/core/model/liftManifest';
import { made } from '../backups/files';

const id = 'volume/node1/db';
const withDump = (title: string, isDumped = true): Inventory => ({
  stored: { [id]: { files: 3, bytes: 9000, isDumped } },
  databases: [{ id, title, state: 'dumped' }],
  lacking: [{ id: 'volume/node2/files', cause: 'notReached' }],
});

describe('The manifest of an earlier release', () => {
  it('lists a server that has only its dump as a lack, once, and keeps all else', () => {
    const { manifest } = made(1, { inventory: withDump('PostgreSQL') });
    const before = structuredClone(manifest);
    const lifted = liftManifest(manifest);
    const problem = 'This backup was made without the files.';
    const lack = { id, cause: 'dumpOnly', detail: 'PostgreSQL', problem };
    const lacking = [...(before.inventory?.lacking ?? []), lack];
    assert.deepEqual(lifted, { ...before, inventory: { ...before.inventory, lacking } });
    assert.deepEqual(manifest, before);
    assert.equal(liftManifest(lifted), lifted);
  });

  it('gets no lack if the dump is the server’s own file, or if the files are there too', () => {
    for (const inventory of [withDump('Redis'), withDump('PostgreSQL', false)]) {
      const { manifest } = made(1, { inventory });
      assert.equal(liftManifest(manifest), manifest);
    }
  });

  it('gets no inventory and no machine, because they are not known', () => {
    const { inventory, machine } = liftManifest(made(1).manifest);
    assert.deepEqual([inventory, machine], [undefined, undefined]);
  });
});
