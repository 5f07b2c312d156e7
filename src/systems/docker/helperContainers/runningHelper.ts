import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { finished } from 'node:stream/promises';
import { messageOf } from '../../../core/errors';
import { callEngine } from '../engine/callEngine';
import { Demultiplexer } from '../engine/demultiplex';
import type { DockerEngine } from '../engine/engine';
import { dockerErrors } from '../engine/errors';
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
  /** A command that runs first. */
  greeting: string;
  noShell(): Error;
}

/** A container in which only a shell waits. It ends with the run at the latest, also if this process is killed. */
export interface RunningHelper {
  container: string;
  /** The beginning of the output of the request's `greeting`. */
  greeting: string;
  hasEnded(): boolean;
  remove(): Promise<void>;
}

/** Runs work with a running helper, and removes it afterwards. */
export async function withRunningHelper<T>(
  host: ImageHost,
  request: HelperRequest,
  signal: AbortSignal,
  work: (container: string, greeting: string) => Promise<T>,
): Promise<T> {
  const helper = await startHelper(host, request, signal);
  try {
    return await work(helper.container, helper.greeting);
  } finally {
    await helper.remove();
  }
}

/** @param signal also ends the container */
export async function startHelper(
  { engine, helpers, image }: ImageHost,
  request: HelperRequest,
  signal: AbortSignal,
): Promise<RunningHelper> {
  const container = await helpers.createRunnable(
    request.mounts,
    settingsOf(image, request),
    signal,
  );
  const stop = new AbortController();
  const remove = async () => {
    // If this fails, `close` of the helpers tries again and reports it.
    await helpers.remove(container).catch(() => undefined);
    stop.abort();
  };
  try {
    const started = await start(engine, container, AbortSignal.any([signal, stop.signal]));
    return { ...started, container, remove };
  } catch (error) {
    await remove();
    throw /executable file.* not found/.test(messageOf(error)) ? request.noShell() : error;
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
      // SELinux would keep it from the data of other containers. With no-new-privileges, Ubuntu's snap would not run it.
      SecurityOpt: ['label=disable'],
      // If the machine runs out of memory, the helper should fail, and not a database.
      OomScoreAdj: 1000,
      ...HostConfig,
    },
  };
}

/** Starts the container, which runs until the signal is aborted. */
async function start(engine: DockerEngine, container: string, signal: AbortSignal) {
  const request = { purpose: 'start a helper container', signal };
  const query = { stream: true, stdin: true, stdout: true, stderr: true };
  const connection = await engine.attach(`/containers/${container}/attach`, { ...request, query });
  let complaint = '';
  const output = connection.pipe(
    new Demultiplexer(engine.where, (chunk) => (complaint ||= chunk.toString().trim())),
  );
  const heartbeat = setInterval(() => connection.write('.'), HEARTBEAT_SECONDS * 1000).unref();
  connection.once('close', () => clearInterval(heartbeat));
  output.on('error', () => connection.destroy());
  connection.on('error', (error) => output.destroy(error));
  const [greeting] = await Promise.all([
    Promise.race([once(output, 'data'), finished(output)]),
    callEngine(engine, (docker) => docker.getContainer(container).start(), request),
  ]);
  if (greeting === undefined)
    throw dockerErrors.status({
      message: `A helper container on ${engine.where} has ended at once: ${complaint || 'it gave no reason'}`,
      next: 'Check that the engine runs other containers, and see its log (`journalctl -u docker`).',
    });
  return { greeting: String(greeting), hasEnded: () => !connection.readable };
}
