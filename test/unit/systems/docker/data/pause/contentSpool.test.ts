import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { EncryptedTempFile } from '../../../../../../src/core/ports';
import type { ContentSummary } from '../../../../../../src/systems/docker/archive/layout';
import { ContentSpool } from '../../../../../../src/systems/docker/data/pause/contentSpool';

describe('volumes that are read during a pause', () => {
  /** What was written to the archive, in order. */
  let story: string[];
  let bytes: Buffer[];
  let isPaused: boolean;
  beforeEach(() => {
    story = [];
    bytes = [];
    isPaused = true;
  });

  const archive = {
    content(folder: string) {
      story.push(`begin ${folder}`);
      return {
        write: (chunk: Uint8Array) => {
          bytes.push(Buffer.from(chunk));
          return Promise.resolve();
        },
        end: () => {
          story.push(`end ${folder}`);
          return Promise.resolve({ folder } as ContentSummary);
        },
      };
    },
  };

  /** A disk with room for so many bytes. */
  function disk(room = Infinity): EncryptedTempFile {
    let all = Buffer.alloc(0);
    const write = (more: Buffer): void => {
      if (all.length + more.length > room) throw new Error('no room');
      all = Buffer.concat([all, more]);
    };
    return {
      write,
      append: async (more) => {
        await setImmediate();
        write(more);
      },
      read: (offset, length) => all.subarray(offset, offset + length),
      close: () => undefined,
    };
  }

  const pieces = [512, 300_000, 512, 70_000, 1_000, 262_144, 200_000, 5].map((n) => randomBytes(n));

  for (const room of [Infinity, 400_000, 0]) {
    it(`are written to the backup complete and in order, with room for ${room} bytes`, async () => {
      const held = new ContentSpool(archive, disk(room)).whilePaused(() => isPaused);
      assert.ok(held);
      const ends: Promise<unknown>[] = [];
      for (const folder of ['data', 'log']) {
        const content = held.content(folder);
        for (const piece of pieces) await content.write(piece);
        if (room === Infinity) assert.deepEqual(story, [], 'nothing waits for the archive');
        const end = content.end();
        if (held.isSpooling) ends.push(end);
        else await end;
      }
      await held.flush();
      await Promise.all(ends);
      assert.deepEqual(story, ['begin data', 'end data', 'begin log', 'end log']);
      assert.ok(Buffer.concat(bytes).equals(Buffer.concat([...pieces, ...pieces])));
    });
  }

  it('are no longer spooled once the pause is over', async () => {
    const held = new ContentSpool(archive, disk()).whilePaused(() => isPaused);
    const content = held?.content('data');
    await content?.write(Buffer.from('one'));
    assert.equal(bytes.length, 0);
    isPaused = false;
    await content?.write(Buffer.from('two'));
    assert.equal(Buffer.concat(bytes).toString(), 'onetwo');
    assert.equal(
      new ContentSpool(archive, disk()).whilePaused(() => isPaused),
      undefined,
    );
  });
});
