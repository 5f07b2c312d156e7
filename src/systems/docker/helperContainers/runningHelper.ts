import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { finished } from 'node:stream/promises';
import { messageOf } from '../../../core/errors';
import { callEngine } from '../engine/callEngine';
import { Demultiplexer } from '../engine/demultiplex';
import type { DockerEngine } from '../engine/engine';
import type { HelperContainers, HelperMount } from './helperContainers';

const HEARTBEAT_SECONDS = 20;
/** The container ends with our connection, or after five minutes without a heartbeat, and is then removed. */
const WAIT_SCRIPT = 'while timeout 300 head -c 1 | grep -q .; do :; done';

export interface ImageHost {
  engine: DockerEngine;
  helpers: HelperContainers;
  image: string;
}

interface HelperRequest {
  mounts: readonly HelperMount[];
  Env?: string[];
  /** By default, it has no network. */
  HostConfig?: object;
  /** A command that runs first. The work gets the beginning of its output. */
  greeting: string;
  noShell(): Error;
}

/** Runs work with a container in which only a shell waits. It is removed afterwards, also if this process is killed. */
export async function withRunningHelper<T>(
  { engine, helpers, image }: ImageHost,
  request: HelperRequest,
  signal: AbortSignal,
  work: (container: string, greeting: string) => Promise<T>,
): Promise<T> {
  const container = await helpers.createRunnable(
    request.mounts,
    settingsOf(image, request),
    signal,
  );
  const stop = new AbortController();
  try {
    const greeting = await start(engine, container, AbortSignal.any([signal, stop.signal])).catch(
      (error: unknown) => {
        throw /executable file.* not found/.test(messageOf(error)) ? request.noShell() : error;
      },
    );
    return await work(container, greeting);
  } finally {
    // If this fails, `close` of the helpers tries again and reports it.
    await helpers.remove(container).catch(() => undefined);
    stop.abort();
  }
}

function settingsOf(Image: string, { greeting, Env = [], HostConfig }: HelperRequest) {
  return {
    Image,
    Env,
    Entrypoint: ['sh', '-c', `${greeting} || echo; ${WAIT_SCRIPT}`],
    User: '0:0',
    // restic's locks name the host. On the node's network, all helpers would have the same one.
    Hostname: randomBytes(6).toString('hex'),
    AttachStdin: true,
    OpenStdin: true,
    StdinOnce: true,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      AutoRemove: true,
      LogConfig: { Type: 'none' },
      // SELinux would keep it from the data of other containers.
      SecurityOpt: ['no-new-privileges', 'label=disable'],
      // If the machine runs out of memory, the helper should fail, and not a database.
      OomScoreAdj: 1000,
      ...HostConfig,
    },
  };
}

/** Starts the container, which runs until the signal is aborted. */
async function start(engine: DockerEngine, container: string, signal: AbortSignal) {
  const request = { purpose: 'start a helper container', signal };
  const query = { stream: true, stdin: true, stdout: true };
  const connection = await engine.attach(`/containers/${container}/attach`, { ...request, query });
  const output = connection.pipe(new Demultiplexer(engine.where, () => undefined));
  const heartbeat = setInterval(() => connection.write('.'), HEARTBEAT_SECONDS * 1000);
  connection.once('close', () => clearInterval(heartbeat));
  connection.on('error', (error) => output.destroy(error));
  const [greeting] = await Promise.all([
    Promise.race([once(output, 'data'), finished(output)]),
    callEngine(engine, (docker) => docker.getContainer(container).start(), request),
  ]);
  return String(greeting);
}
