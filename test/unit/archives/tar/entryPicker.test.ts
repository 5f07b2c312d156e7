import assert from 'node:assert/strict';
import { latin1ToRaw } from '../../../../src/core/util/fileName';
import { EntryPicker } from '../../../../src/archives/tar/entryPicker';
import { EntryStateReader, type EntryState } from '../../../../src/archives/tar/entryStates';
import type { EntryNames } from '../../../../src/archives/tar/renamedEntry';
import { tarWith } from '../../../support/snapshots/swarm';

const long = 'x'.repeat(130);

function statesOf(tar: Buffer): Map<string, EntryState> {
  const found = new Map<string, EntryState>();
  const states = new EntryStateReader((path, state) => found.set(path, state), { what: 'It' });
  states.push(tar);
  states.finish();
  return found;
}

describe('picking entries of a tar', () => {
  const pick = async (names: Record<string, boolean | EntryNames>, size = 100_000) => {
    const tar = await tarWith([
      { name: './', type: 'directory' },
      { name: './a', content: 'one', uid: 3_000_000, mode: 0o4755 },
      {
        name: `./${long}/b`,
        content: 'two',
        pax: { 'SCHILY.xattr.security.capability': 'x', mtime: '-5' },
      },
      { name: './hard', type: 'link', linkname: './a' },
      { name: './null', type: 'character-device', devmajor: 1, devminor: 3 },
    ]);
    const picker = new EntryPicker(({ path }) => names[path] ?? false, 'It');
    const out: Buffer[] = [];
    for (let at = 0; at < tar.length; at += size) {
      const lent = Buffer.from(tar.subarray(at, at + size));
      out.push(picker.push(lent));
      lent.fill(7);
    }
    return { before: statesOf(tar), after: statesOf(Buffer.concat([...out, picker.end()])) };
  };

  it('does not pass on the end of the tar, so that entries can be added', async () => {
    const tar = await tarWith([{ name: './a', content: 'one' }]);
    for (const size of [100_000, 512, 333]) {
      const picker = new EntryPicker(() => true, 'It');
      const out: Buffer[] = [];
      for (let at = 0; at < tar.length; at += size)
        out.push(picker.push(tar.subarray(at, at + size)));
      assert.deepEqual(Buffer.concat(out), tar.subarray(0, 1024));
    }
  });

  it('keeps all header fields, however the bytes are split', async () => {
    for (const size of [100_000, 512, 333]) {
      const { before, after } = await pick(
        { './a': true, [`./${long}/b`]: true, './null': true },
        size,
      );
      assert.deepEqual([...after.keys()], ['a', `${long}/b`, 'null']);
      for (const [path, state] of after) assert.deepEqual(state, before.get(path));
      assert.equal(after.get(`${long}/b`)?.hasLostTime, true);
      assert.equal(after.get('null')?.device, '1:3');
    }
  });

  it('renames entries and changes nothing else', async () => {
    const latin = latin1ToRaw(`./caf\xe9/${long}`);
    const { before, after } = await pick(
      { [`./${long}/b`]: { path: latin }, './hard': { link: latin } },
      700,
    );
    assert.deepEqual(after.get(latin.slice(2)), before.get(`${long}/b`));
    assert.equal(after.get('hard')?.link, latin.slice(2));
  });
});
