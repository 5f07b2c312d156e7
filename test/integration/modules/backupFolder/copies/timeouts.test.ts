import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { CopyStore, ProgressUpdate } from '../../../../../src/core/ports';
import { listCopies } from '../../../../../src/backupFolder/copies/listCopies';
import {
  readCopyContents,
  withCopyTimeouts,
} from '../../../../../src/backupFolder/copies/timeouts';
import { withCode } from '../../../../unit/backupFolder/fixtures';

const hangs = (): Promise<never> => new Promise(() => undefined);

describe('the timeouts of a location', () => {
  const { signal } = new AbortController();
  const file = { path: '/x', bytes: 9, sha256: '' };
  const limited = (changes: Partial<CopyStore>): CopyStore => {
    const store = { close: () => undefined, ...changes } as CopyStore;
    return withCopyTimeouts(store, 's3://box', { response: 50, progress: 50 });
  };
  const update = (done: number): ProgressUpdate => ({ phase: 'Copying', done });

  it('end each request that gets no response, even one that cannot be cancelled', async () => {
    const store = limited({
      list: hangs,
      write: hangs,
      remove: hangs,
      rule: hangs,
      lock: () => Promise.resolve({ signal, release: hangs }),
      put: hangs,
    });
    const lock = await store.lock?.('prod');
    const calls = [
      store.list('', signal),
      store.write('x', '', signal),
      store.remove('x', signal),
      store.rule?.(signal) ?? Promise.resolve(),
      lock?.release() ?? Promise.resolve(),
      store.put('x', file, { signal, progress: () => undefined }),
    ];
    await Promise.all(calls.map((call) => assert.rejects(call, withCode('copies.unreachable'))));
    const read = await limited({ read: () => Promise.resolve(new PassThrough()) }).read(
      'x',
      signal,
    );
    await assert.rejects(read.toArray(), withCode('copies.unreachable'));
  });

  it('do not end an upload that makes progress, but end one that keeps restarting', async () => {
    const upload = (done: (time: number) => number) =>
      limited({
        async put(_, __, { signal: own, progress }) {
          for (let time = 1; time <= 10 && !own.aborted; time += 1) {
            await delay(20);
            progress(update(done(time)));
          }
          return undefined;
        },
      }).put('x', file, { signal, progress: () => undefined });
    await upload((time) => time);
    await assert.rejects(
      upload((time) => time % 2),
      withCode('copies.unreachable'),
    );
  });

  it('end an upload that sends only a few bytes at a time', async () => {
    const store = limited({
      async put(_, __, { signal: own, progress }) {
        for (let done = 1; done <= 20 && !own.aborted; done += 1) {
          await delay(10);
          progress({ ...update(done), unit: 'bytes' });
        }
        return undefined;
      },
    });
    await assert.rejects(
      store.put('x', file, { signal, progress: () => undefined }),
      withCode('copies.unreachable'),
    );
  });

  it('count only the time in which the reader of a download waits', async () => {
    const block = Buffer.alloc(1 << 20);
    async function* blocks() {
      yield* Array.from({ length: 8 }, () => block);
      await hangs();
    }
    const store = { ...limited({}), read: () => Promise.resolve(Readable.from(blocks())) };
    const stream = await readCopyContents(store, { name: 'x', bytes: 9 << 20 }, 'x', {
      response: 50,
      progress: 50,
    });
    await delay(150);
    let bytes = 0;
    await assert.rejects(
      stream.forEach((chunk: Buffer) => {
        bytes += chunk.length;
      }),
      /less than 1 KiB per second/,
    );
    assert.equal(bytes, 8 << 20);
  });

  it('allow 200,000 files, and count a repeatedly listed file once', async () => {
    const files = Array.from({ length: 200_000 }, () => ({ name: 'a.manifest.json', bytes: 1e9 }));
    const store = limited({ list: () => Promise.resolve(files) });
    const { unreadable } = await listCopies(store, { address: 's3://box', signal });
    assert.equal(unreadable.length, 1);
  });

  it('let a cancelled request end by itself', async () => {
    const stop = new AbortController();
    const listing = limited({
      list: (_, own) =>
        new Promise((_resolve, reject) =>
          own.addEventListener('abort', () => reject(own.reason as Error)),
        ),
    }).list('', stop.signal);
    stop.abort(new Error('stopped'));
    await assert.rejects(listing, /stopped/);
  });
});
