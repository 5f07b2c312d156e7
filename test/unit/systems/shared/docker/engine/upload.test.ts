import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { startUpload } from '../../../../../../src/systems/shared/docker/engine/upload';

const BLOCKS = 40;
const BLOCK_BYTES = 256 * 1024;

describe('an upload to an engine', () => {
  let folder: string;
  let server: Server;
  let engine: RequestListener;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-'));
    server = createServer((request, response) => engine(request, response));
    server.listen(join(folder, 'engine.sock'));
    await once(server, 'listening');
  });
  after(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    await rm(folder, { recursive: true });
  });

  /** Returns blocks filled with their own number, and the set of buffers that they used. */
  function numbered() {
    const memory = new Set<ArrayBufferLike>();
    const source = Readable.from(
      (function* () {
        for (let at = 0; at < BLOCKS; at += 1) {
          const block = Buffer.alloc(BLOCK_BYTES, at);
          memory.add(block.buffer);
          yield block;
        }
      })(),
      { objectMode: false, highWaterMark: BLOCK_BYTES },
    );
    return { memory, source };
  }

  function send(source: Readable, idle = 10_000) {
    const told: string[] = [];
    const { answer, end } = startUpload(
      { socketPath: join(folder, 'engine.sock'), path: '/archive', method: 'PUT' },
      source,
      {
        idle,
        sent: () => told.push('sent'),
        onStall: (bytes) => told.push(`silent after ${bytes}`),
        failed: () => undefined,
      },
    );
    return { answer, end, told };
  }

  it('has the answer of an engine that says no before it has read all', async () => {
    engine = (_, response) => response.writeHead(404).end();
    const { source } = numbered();
    const { answer, end, told } = send(source);
    assert.equal((await answer).statusCode, 404);
    end();
    while (!source.destroyed) await pause(1);
    assert.deepEqual(told, []);
  });

  it('tells of an engine that takes nothing more', async () => {
    engine = () => undefined;
    const { source } = numbered();
    const { answer, end, told } = send(source, 40);
    answer.catch(() => undefined);
    while (told.length === 0) await pause(10);
    end();
    assert.match(told[0] ?? '', /^silent after \d+$/);
  });
});
