import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import type { CopyStore } from '../../../../src/core/ports';
import { listCopies } from '../../../../src/backupFolder/copies/listCopies';

describe('The list of copies at a location', () => {
  it('ignores the attribute files of a Mac', async () => {
    const names = ['prod/._a.snap', 'prod/._a.snap.manifest.json'];
    const store: Partial<CopyStore> = {
      list: () => Promise.resolve(names.map((name) => ({ name, bytes: 4 }))),
      read: () => Promise.resolve(Readable.from([Buffer.from('junk')])),
    };
    const { signal } = new AbortController();
    const { copies, unreadable } = await listCopies(store as CopyStore, {
      address: '/usb',
      signal,
    });
    assert.deepEqual([copies, unreadable], [[], []]);
  });
});
