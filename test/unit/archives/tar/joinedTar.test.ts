import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { temporaryFolder } from '../../../programs/folders';
import { INCOMPLETE_MARK } from '../../../../src/archives/tar/entryChecker';
import { JoinedTar } from '../../../../src/archives/tar/joinedTar';
import { TarReader } from '../../../../src/archives/tar/tarReader';
import { tarWith } from '../../../support/snapshots/swarm';
import { requireUnixFeature } from '../../../support/platform';

const WHAT = 'The tar';

/** Feeds the bytes of one attempt through the tar, and returns the output. */
function feedAttempt(tar: JoinedTar, bytes: Buffer, chunk: number, isCut: boolean): Buffer {
  const out: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += chunk) {
    out.push(...tar.push(bytes.subarray(at, at + chunk)));
  }
  if (isCut) assert.throws(() => tar.end(), { code: 'snapshot.truncated' });
  out.push(...(isCut ? tar.abortAttempt() : tar.end()));
  return Buffer.concat(out);
}

/** Returns names and contents. Of duplicate names the last wins, as with `tar -x`. */
function unpacked(tar: Buffer): Map<string, string> {
  const found = new Map<string, string>();
  let name = '';
  const reader = new TarReader(
    {
      entry: ({ path, type }) => {
        name = path;
        found.set(path, type === 'file' ? '' : type);
      },
      data: (buffer, start, end) =>
        found.set(name, (found.get(name) ?? '') + buffer.toString('latin1', start, end)),
    },
    { what: WHAT, allowTrailingZeros: true },
  );
  reader.push(tar);
  reader.finish();
  return found;
}

describe('a tar that is joined from several attempts', () => {
  const files = (text: string) => [
    { name: './', type: 'directory' as const },
    { name: './a/', type: 'directory' as const },
    { name: `./a/${'long'.repeat(40)}`, content: text },
    { name: './a/one', content: text.repeat(700) },
    { name: './a/two', type: 'symlink' as const, linkname: '/etc/hosts' },
    { name: './a.b', content: text.repeat(2000) },
    { name: './c', content: '' },
    { name: './d', content: text },
  ];

  it('reports a file that was cut off and then deleted by its readable name', async () => {
    const root = { name: './', type: 'directory' as const };
    const first = await tarWith([root, { name: './café', content: 'x'.repeat(10_000) }]);
    const tar = new JoinedTar(WHAT);
    feedAttempt(tar, first.subarray(0, 5000), 4096, true);
    feedAttempt(tar, await tarWith([root]), 4096, false);
    assert.deepEqual([...tar.truncatedFiles], ['café']);
  });

  it('is identical to the engine’s tar if it was not interrupted', async () => {
    const whole = await tarWith(files('x'));
    for (const chunk of [1, 511, 4096, whole.length]) {
      assert.ok(feedAttempt(new JoinedTar(WHAT), whole, chunk, false).equals(whole));
    }
  });

  it('contains every file once and complete, wherever it was interrupted', async () => {
    const before = await tarWith(files('x'));
    const after = await tarWith(files('y'));
    await fc.assert(
      fc.property(
        fc.nat(before.length - 1025),
        fc.nat(after.length - 1025),
        fc.integer({ min: 1, max: 3000 }),
        (first, second, chunk) => {
          const tar = new JoinedTar(WHAT);
          const joined = unpacked(
            Buffer.concat([
              feedAttempt(tar, before.subarray(0, first), chunk, true),
              feedAttempt(tar, after.subarray(0, second), chunk, true),
              feedAttempt(tar, after, chunk, false),
            ]),
          );
          const old = unpacked(before);
          const now = unpacked(after);
          assert.deepEqual([...joined.keys()], [...now.keys()]);
          for (const [name, content] of joined) {
            assert.ok(content === old.get(name) || content === now.get(name), name);
          }
        },
      ),
      { seed: 7, numRuns: 200 },
    );
  });

  it('omits a file that was deleted before its first byte was read', async () => {
    const whole = await tarWith(files('x'));
    const at = whole.indexOf('./a.b') + 512;
    const tar = new JoinedTar(WHAT);
    const first = feedAttempt(tar, whole.subarray(0, at), 100, true);
    const rest = await tarWith(files('x').filter(({ name }) => name !== './a.b'));
    const found = unpacked(Buffer.concat([first, feedAttempt(tar, rest, 100, false)]));
    assert.ok(!found.has('./a.b'));
    assert.equal(found.get('./d'), 'x');
  });

  it('cannot be continued if a hard link points to a file of an earlier attempt', async () => {
    const linked = [
      { name: './', type: 'directory' as const },
      { name: './a', content: 'a' },
      { name: './b', content: 'b'.repeat(2000) },
      { name: './c', type: 'link' as const, linkname: './a' },
    ];
    const whole = await tarWith(linked);
    const tar = new JoinedTar(WHAT);
    feedAttempt(tar, whole.subarray(0, whole.indexOf('bbb') + 600), 512, true);
    assert.throws(() => tar.push(whole), /hard links/);
  });

  it('is marked as incomplete when it is abandoned, and tar can still read it', async () => {
    requireUnixFeature('tar');
    const { path, remove } = await temporaryFolder('joined');
    try {
      const whole = await tarWith(files('x'));
      const tar = new JoinedTar(WHAT);
      const first = feedAttempt(tar, whole.subarray(0, whole.indexOf('./a.b') + 1500), 4096, true);
      const file = join(path, 'x.tar');
      writeFileSync(file, Buffer.concat([first, await tar.giveUp()]));
      const list = execFileSync('tar', ['-tf', file], { encoding: 'utf8' }).split('\n');
      assert.ok(list.includes(INCOMPLETE_MARK), list.join());
      mkdirSync(join(path, 'out'));
      execFileSync('tar', ['-xf', file, '-C', join(path, 'out'), './a/one']);
      assert.equal(readFileSync(join(path, 'out/a/one'), 'utf8'), 'x'.repeat(700));
    } finally {
      await remove();
    }
  });
});
