import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import type { RunContext } from '../../../src/core/ports';
import type { NodeEngine } from '../../../src/systems/docker/cluster/engines';
import { askCredentialHelper } from '../../../src/systems/docker/engine/credentialHelper';
import { Demultiplexer } from '../../../src/systems/docker/engine/demultiplex';
import { runInContainer } from '../../../src/systems/docker/engine/exec';
import { readFirstTarFile } from '../../../src/systems/docker/engine/readFirstFile';
import { extractSingleFile } from '../../../src/archives/tar/singleFile';
import type { Definition } from '../../../src/systems/docker/archive/layout';
import { pullImage } from '../../../src/systems/docker/engine/pullImage';
import { EngineEvents } from '../../../src/systems/docker/data/pause/engineEvents';
import {
  MAX_SECRET_BYTES,
  readMountedSecrets,
} from '../../../src/systems/docker/inventory/readMountedSecrets';
import { UcpCommandLog, IdleWatch } from '../../../src/systems/ucp/container/output';
import { UcpCommandContainer } from '../../../src/systems/ucp/container/commandContainer';
import { resolveUcpVersion } from '../../../src/systems/ucp/versions';
import { faultyFile } from './files.readers';
import {
  MIB,
  collectGarbage,
  drain,
  json,
  jsonLines,
  mockEngine,
  objects,
  refusal,
  request,
  send,
  sendWithLength,
  signal,
  tooMuch,
} from './mockServers';
import { faulty, type Reader, type Trial } from './reader';

const STDOUT = 1;
const STDERR = 2;
const context = { signal, progress: () => undefined } as unknown as RunContext;

function tarOf(size: number, name = 'file'): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name }, Buffer.alloc(size, 'a'));
  tar.finalize();
  return buffer(tar);
}

/** The header of a file of 4 GiB, and its first byte. */
async function startOfLargeTar(): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name: 'file', size: 4096 * MIB }).write(Buffer.of(0));
  const first = await (tar as AsyncIterable<Buffer>)[Symbol.asyncIterator]().next();
  return Buffer.concat([first.value as Buffer, Buffer.of(0)]);
}

/** A container's output in frames (moby pkg/stdcopy). Truncated output ends within a frame. */
async function* frames(kind: number, valid: Buffer, trial: Trial, limit: number) {
  for await (const chunk of faulty(valid, trial, limit)) {
    const header = Buffer.of(kind, 0, 0, 0, 0, 0, 0, 0);
    header.writeUInt32BE(trial.fault === 'truncated' ? valid.length : chunk.length, 4);
    yield* [header, chunk];
  }
}

function mockExec(trial: Trial, valid: Buffer, limit: number) {
  return mockEngine(trial, ({ url = '' }, to) => {
    if (url.endsWith('/start')) send(to, frames(STDOUT, valid, trial, limit));
    else to.end(json({ Id: 'exec', Running: false, ExitCode: 0 }));
  });
}

export const readers: Reader[] = [
  {
    name: 'JSON of an engine',
    usual: '10,000 objects',
    expected: {
      truncated: /^docker.cut/,
      slow: /^docker.timeout/,
      duplicated: /^docker.badAnswer/,
      ...tooMuch(/^docker.badAnswer.* 262144 KiB/),
    },
    async prepare(trial) {
      // A long number selects the slower parser.
      const valid = json([2 ** 60, ...objects(trial, 10_000)]);
      const { engine } = await mockEngine(
        trial,
        (_, to) => sendWithLength(to, faulty(valid, trial, 256 * MIB), trial),
        'headers',
      );
      return async () => `${(await engine.json<unknown[]>('/services', request)).length} objects`;
    },
  },
  {
    name: 'error message of an engine',
    usual: '3,000 characters',
    expected: {
      truncated: /^docker.status: .{1,2200}$/,
      slow: /^docker.timeout/,
      duplicated: /^docker.status: .{1,2200}$/,
      ...tooMuch(/^docker.badAnswer.* 64 KiB/),
    },
    async prepare(trial) {
      const valid = json({ message: '//a:b '.repeat(500 * trial.scale) });
      const { engine } = await mockEngine(
        trial,
        (_, to) => send(to.writeHead(500), faulty(valid, trial, 64 << 10)),
        'headers',
      );
      return () => refusal(engine.json('/services', request), trial);
    },
  },
  {
    name: 'download of a tar',
    usual: '4 MiB',
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^read: still streaming/,
      slow: /^docker.stalled/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.truncated/,
    },
    async prepare(trial) {
      const isSmall = trial.fault === undefined || trial.fault === 'duplicated';
      const valid = await (isSmall ? tarOf(4 * MIB * trial.scale) : startOfLargeTar());
      const { engine } = await mockEngine(
        trial,
        (_, to) => send(to, faulty(valid, trial, 256 * MIB)),
        'idle',
      );
      return async () => {
        const { body } = await engine.stream('/containers/one/archive', request);
        return drain((await extractSingleFile(body, 'The tar')).stream);
      };
    },
  },
  {
    name: 'key, certificate or mounted file in a container',
    usual: '50 KiB',
    expected: {
      truncated: /^docker.badAnswer/,
      endless: /^docker.badAnswer.*headers are too large/,
      slow: /^docker.stalled/,
      duplicated: /^read: 51200 bytes/,
      oversized: /^read: no bytes/,
    },
    async prepare(trial) {
      const { fault, scale } = trial;
      const tar = await tarOf(fault === 'oversized' ? MIB + 1 : 51_200 * scale);
      const extendedHeader = (await tarOf(0, 'a'.repeat(200))).subarray(0, 1024);
      function* headers() {
        for (;;) yield Buffer.alloc(MIB, extendedHeader);
      }
      // The reader stops at the end of the content, so faults have to come before it.
      const valid = fault === 'slow' || fault === 'truncated' ? tar.subarray(0, 40_000) : tar;
      const { engine } = await mockEngine(
        trial,
        (_, to) => send(to, fault === 'endless' ? headers() : faulty(valid, trial, 0)),
        'idle',
      );
      return async () => {
        const { body } = await engine.stream('/containers/one/archive', request);
        return `${(await readFirstTarFile(body, MIB))?.bytes.length ?? 'no'} bytes`;
      };
    },
  },
  {
    name: 'output of a dump command',
    usual: '1 MiB',
    expected: {
      truncated: /^docker.badAnswer.*middle of a frame/,
      endless: /^read: still streaming/,
      slow: /^docker.stalled/,
      duplicated: /^read: 2 MiB/,
      oversized: /^docker.badAnswer.*not in frames/,
    },
    async prepare(trial) {
      const valid = Buffer.alloc(MIB * (trial.fault === 'oversized' ? 17 : trial.scale));
      const { engine } = await mockExec(trial, valid, 0);
      const command = { ...request, command: ['dump'], idle: trial.fault === 'slow' ? 0.6 : 600 };
      return async () => drain((await runInContainer(engine, 'one', command)).output);
    },
  },
  {
    name: 'value of a secret in a task',
    usual: '10,000 bytes',
    timeFactor: 40,
    expected: {
      truncated: /middle of a frame/,
      slow: /within 15 seconds/,
      duplicated: /^read: 20000/,
      ...tooMuch(/more than 512000 bytes/),
    },
    async prepare(trial) {
      const { engine } = await mockExec(
        trial,
        trial.draw.bytes(10_000 * trial.scale),
        MAX_SECRET_BYTES,
      );
      collectGarbage(trial);
      const secret = { id: 'key', value: { ID: 'key' } } as unknown as Definition;
      const task = {
        service: 'web',
        container: 'one',
        engine,
        secrets: [{ id: 'key', path: '/run/secrets/key' }],
      };
      return async () => {
        const { values, missing } = await readMountedSecrets([secret], [task], context);
        return missing.get('key') ?? String(values.get('key')?.length);
      };
    },
  },
  {
    name: 'events of an engine',
    usual: '2,000 events',
    timeFactor: 20,
    expected: {
      truncated: /^read: \d+ events, the engine ended/,
      slow: /(not complete after|not respond within) 10 seconds/,
      duplicated: /^read: 4000 events/,
      ...tooMuch(/larger than 4 MiB/),
    },
    async prepare(trial) {
      const valid = jsonLines(
        objects(trial, 2000).map(({ id, name }) => ({
          Type: 'container',
          Action: 'start',
          Actor: { ID: id, Attributes: { name } },
        })),
      );
      const { engine } = await mockEngine(trial, (_, to) =>
        send(to, faulty(valid, trial, 4 * MIB)),
      );
      return async () => {
        const events = await EngineEvents.follow(engine, signal);
        let count = 0;
        return new Promise((resolve) => {
          events.listen((event) => {
            if (event.kind === 'broken') resolve(`${count} events, ${event.reason}`);
            count++;
          });
        });
      };
    },
  },
  {
    name: 'progress of an image download',
    usual: '10,000 messages',
    timeFactor: 30_000,
    // If the image is incomplete, the engine refuses to create the container.
    expected: {
      truncated: /^read: ended/,
      slow: /^docker.timeout/,
      duplicated: /^read: ended/,
      ...tooMuch(/^docker.badAnswer.* 131072 KiB/),
    },
    async prepare(trial) {
      const valid = jsonLines(
        objects(trial, 10_000).map(({ id }) => ({ status: 'Downloading', id })),
      );
      const { engine } = await mockEngine(trial, (_, to) =>
        send(to, faulty(valid, trial, 128 * MIB)),
      );
      return () => pullImage(engine, 'web:1', context).then(() => 'ended');
    },
  },
  {
    name: 'output of a credential helper',
    usual: 'a secret of 2,000 bytes',
    timeFactor: 60,
    expected: {
      truncated: /has failed/,
      slow: /did not finish within 60 seconds/,
      duplicated: /has failed/,
      ...tooMuch(/printed more than 1 MiB/),
    },
    async prepare(trial) {
      const valid = json({ Username: 'ops', Secret: 'a'.repeat(2000 * trial.scale) });
      const env = {
        PATH: `${trial.folder}${delimiter}${process.env['PATH']}`,
        OUTPUT: await faultyFile(trial, 'output', valid),
      };
      const helper = join(trial.folder, 'docker-credential-mock');
      await writeFile(helper, '#!/bin/sh\nexec cat "$OUTPUT"\n', { mode: 0o755 });
      return async () => {
        const login = await askCredentialHelper('mock', 'registry.test', env, signal);
        return `${login?.password?.length ?? 0} bytes`;
      };
    },
  },
  {
    name: 'log of the UCP container',
    usual: '2,000 lines',
    timeFactor: 2,
    expected: {
      truncated: /^docker.badAnswer.*middle of a frame/,
      slow: /silent/,
      duplicated: /^read: 4000 lines, 200 kept/,
      ...tooMuch(/^ucp.failed.*256 MiB/),
    },
    async prepare(trial) {
      const valid = jsonLines(
        objects(trial, 2000).map(({ name }) => ({ level: 'info', msg: name })),
      );
      const { engine, server } = await mockEngine(trial, (_, to) => to.end());
      server.on('upgrade', (_, socket) => {
        socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
        send(socket, frames(STDERR, valid, trial, 256 * MIB));
      });
      return async () => {
        let count = 0;
        const log = new UcpCommandLog([], () => count++);
        const connection = await engine.attach('/containers/ucp/attach', request);
        const output = new Demultiplexer(engine.where, (chunk) => log.push(chunk));
        const silence = new IdleWatch(
          trial.fault === 'slow' ? 1 : 60,
          connection,
          output,
          false,
          () => output.destroy(new Error('silent')),
        );
        await drain(pipeline(connection, output, () => silence.stop()));
        return `${count} lines, ${log.lines.length} kept`;
      };
    },
  },
  {
    name: 'exit code of the UCP container',
    usual: '100 bytes',
    // The run cancels a slow response 60 seconds after the container's output ends.
    expected: {
      truncated: /^docker.badAnswer.*exit code/,
      slow: /^core.timeout/,
      duplicated: /^docker.badAnswer.*exit code/,
      ...tooMuch(/^docker.badAnswer.* 64 KiB/),
    },
    async prepare(trial) {
      const valid = Buffer.from('{"StatusCode":0}'.padStart(100 * trial.scale));
      const { engine } = await mockEngine(trial, ({ url = '' }, to) =>
        send(to, url.includes('/wait') ? faulty(valid, trial, 64 << 10) : []),
      );
      const command = {
        ...request,
        version: resolveUcpVersion('3.2.6'),
        command: 'backup',
        args: [],
        secrets: [],
      };
      const container = new UcpCommandContainer(
        { node: 'one', engine } as unknown as NodeEngine,
        command,
        'run',
      );
      return async () => {
        const { exit } = await container.start(
          trial.fault === 'slow' ? AbortSignal.timeout(300) : signal,
        );
        return `exit code ${await exit}`;
      };
    },
  },
];
