import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { openEngine } from '../../../../../src/systems/docker/engine/client';
import type { DockerEngine } from '../../../../../src/systems/docker/engine/engine';
import { runInContainer } from '../../../../../src/systems/docker/engine/exec';

describe('the client for a Docker engine', () => {
  const request = { purpose: 'test it', signal: new AbortController().signal };
  let folder: string;
  let server: Server;
  let engine: DockerEngine;
  let respond: RequestListener;
  /** The requests that the engine has received, without pings. */
  let received: string[];

  const socketPath = () =>
    join(process.platform === 'win32' ? '\\\\?\\pipe' : '', folder, 'engine');
  const connect = (idle: number) =>
    openEngine({
      where: 'the mock',
      from: 'the test',
      host: { kind: 'socket', path: socketPath() },
      tls: undefined,
      timeouts: { connect: 60_000, headers: 60_000, idle },
      warnings: [],
    });
  const endlessUpload = () =>
    new Readable({
      read() {
        this.push(Buffer.alloc(1 << 20));
      },
    });

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-'));
    received = [];
    server = createServer((asked, response) => {
      if (asked.url === '/_ping') {
        response.writeHead(200, { 'api-version': '1.41' }).end('OK');
        return;
      }
      received.push(`${asked.method} ${asked.url}`);
      respond(asked, response);
    });
    await once(server.listen(socketPath()), 'listening');
    engine = connect(60_000);
  });
  afterEach(async () => {
    await engine.close();
    server.closeAllConnections();
    await once(server.close(), 'close');
    await rm(folder, { recursive: true });
  });

  it('reports a refusal that arrives before the upload ends, and stops the upload', async () => {
    respond = (_, response) => response.writeHead(404).end('{"message":"No such container"}');
    const upload = endlessUpload();
    await assert.rejects(engine.send('/archive', upload, request), { status: 404 });
    assert.ok(upload.destroyed);
  });

  it('fails after the idle timeout if the engine accepts no more of an upload', async () => {
    respond = () => undefined;
    engine = connect(500);
    await assert.rejects(engine.send('/archive', endlessUpload(), request), {
      code: 'docker.stalled',
      message: /accepted no more data/,
    });
  });

  it('fails with the error of a source that failed before the upload began', async () => {
    respond = () => undefined;
    const failure = new Error('the backup is damaged');
    const upload = new PassThrough().on('error', () => undefined).destroy(failure);
    await assert.rejects(engine.send('/archive', upload, request), (error) => error === failure);
  });

  it('does not follow a redirect', async () => {
    respond = (_, response) => response.writeHead(302, { location: '/other' }).end();
    await assert.rejects(engine.json('/info', request), { code: 'docker.badAnswer' });
    assert.deepEqual(received, ['GET /v1.41/info']);
  });

  it('repeats a read after a closed connection, but never a change', async () => {
    respond = ({ socket }, response) =>
      received.length === 3 ? response.end('{}') : socket.destroy();
    assert.deepEqual(await engine.json('/info', request), {});
    const change = engine.json('/volumes/create', { ...request, method: 'POST' });
    await assert.rejects(change, { code: 'docker.reset' });
    assert.deepEqual(received.slice(3), ['POST /v1.41/volumes/create']);
  });

  it('runs a command although the Docker variables of the process are wrong', async () => {
    const frame = Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 0, 0, 2), Buffer.from('hi')]);
    respond = ({ url = '' }, response) =>
      response.end(url.endsWith('/start') ? frame : '{"Id":"x","Running":false,"ExitCode":3}');
    const { env } = process;
    process.env = { ...env, DOCKER_HOST: 'tcp://[', DOCKER_CERT_PATH: join(folder, 'none') };
    try {
      const command = await runInContainer(engine, 'db', { ...request, command: ['dump'] });
      assert.equal(await text(command.output), 'hi');
      assert.equal((await command.end()).code, 3);
    } finally {
      process.env = env;
    }
    assert.deepEqual(received, [
      'POST /v1.41/containers/db/exec',
      'POST /v1.41/exec/x/start',
      'GET /v1.41/exec/x/json',
    ]);
  });
});
