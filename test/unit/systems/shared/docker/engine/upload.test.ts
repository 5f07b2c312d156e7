import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { POOL_BUFFER_BYTES, acquireBuffer } from '../../../../../../src/core/util/bufferPool';
import { startUpload } from '../../../../../../src/systems/shared/docker/engine/upload';

const BLOCKS = 40;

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
          const block = acquireBuffer().fill(at);
          memory.add(block.buffer);
          yield block;
        }
      })(),
      { objectMode: false, highWaterMark: POOL_BUFFER_BYTES },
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

  async function assertNumbered(request: IncomingMessage): Promise<void> {
    let at = 0;
    for await (const chunk of request as AsyncIterable<Buffer>) {
      // Simulates a slow engine. Waiting blocks must not be overwritten.
      if (at % (8 * POOL_BUFFER_BYTES) < chunk.length) await pause(5);
      for (let from = 0; from < chunk.length; from += 1024) {
        assert.equal(chunk[from], Math.floor((at + from) / POOL_BUFFER_BYTES), `at ${at + from}`);
      }
      at += chunk.length;
    }
    assert.equal(at, BLOCKS * POOL_BUFFER_BYTES);
  }

  it('has every byte as it was, though memory is used again once it was sent', async () => {
    engine = (request, response) => {
      assertNumbered(request).then(
        () => response.end(),
        (error: unknown) => response.writeHead(400, String(error)).end(),
      );
    };
    const { memory, source } = numbered();
    const { answer, end, told } = send(source);
    const { statusCode, statusMessage } = await answer;
    end();
    assert.equal(statusCode, 200, statusMessage);
    assert.deepEqual(told, ['sent']);
    assert.ok(memory.size < BLOCKS / 2, `${memory.size} pieces of memory`);
  });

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
