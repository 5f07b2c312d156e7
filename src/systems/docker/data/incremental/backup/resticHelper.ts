import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { finished } from 'node:stream/promises';
import { messageOf } from '../../../../../core/errors';
import type { HelperShell } from '../../../../../core/ports';
import { resticErrors } from '../../../../../restic/errors';
import { versionProblem } from '../../../../../restic/output';
import type { HelperContainers, HelperMount } from '../../../helperContainers/helperContainers';
import { callEngine } from '../../../engine/callEngine';
import { Demultiplexer } from '../../../engine/demultiplex';
import type { DockerEngine } from '../../../engine/engine';
import { runInContainer } from '../../../engine/exec';
import type { Definition } from '../../../archive/layout';
import { machinePathOf } from '../../../objects/folders/folder';
import { dataPathOf } from './dataPaths';

/** Where restic's helper containers run. */
export interface HelperHost {
  node: string;
  engine: DockerEngine;
  helpers: HelperContainers;
  image: string;
  /** They use a bucket. */
  needsNetwork: boolean;
}

const WRITE_CAPABILITIES = ['CHOWN', 'FOWNER', 'FSETID', 'SETFCAP', 'MKNOD'];
const HEARTBEAT_SECONDS = 20;
/** The container ends with our connection, or after five minutes without a heartbeat, and is then removed. */
const WAIT_SCRIPT = 'restic version || echo; while timeout 300 head -c 1 | grep -q .; do :; done';

/** Runs work with a container that has restic, and these volumes and folders read-only. */
export function withResticHelper<T>(
  host: HelperHost,
  contents: readonly Definition[],
  signal: AbortSignal,
  work: (shell: HelperShell) => Promise<T>,
): Promise<T> {
  const mounts = contents.map((one) => ({
    ...(one.kind === 'folder' ? { folder: machinePathOf(one) } : { volume: one.name }),
    target: dataPathOf(one),
  }));
  return withResticOn(host, mounts, signal, work);
}

/** Runs work with a container that has restic, and these mounts. */
export async function withResticOn<T>(
  host: HelperHost,
  mounts: readonly HelperMount[],
  signal: AbortSignal,
  work: (shell: HelperShell) => Promise<T>,
): Promise<T> {
  const { engine, helpers } = host;
  const settings = settingsOf(
    host,
    mounts.some(({ writable }) => writable),
  );
  const container = await helpers.createRunnable(mounts, settings, signal);
  const stop = new AbortController();
  try {
    await start(host, container, AbortSignal.any([signal, stop.signal]));
    return await work((request) =>
      runInContainer(engine, container, { ...request, purpose: 'run restic' }),
    );
  } finally {
    // If this fails, `close` of the helpers tries again and reports it.
    await helpers.remove(container).catch(() => undefined);
    stop.abort();
  }
}

function settingsOf({ image, needsNetwork }: HelperHost, writes: boolean) {
  return {
    Image: image,
    Entrypoint: ['sh', '-c', WAIT_SCRIPT],
    User: '0:0',
    // restic's locks name the host. On the node's network, all helpers would have the same one.
    Hostname: randomBytes(6).toString('hex'),
    AttachStdin: true,
    OpenStdin: true,
    StdinOnce: true,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      AutoRemove: true,
      NetworkMode: needsNetwork ? 'host' : 'none',
      LogConfig: { Type: 'none' },
      CapDrop: ['ALL'],
      CapAdd: ['DAC_OVERRIDE', ...(writes ? WRITE_CAPABILITIES : [])],
      // SELinux would keep it from the data of other containers.
      SecurityOpt: ['no-new-privileges', 'label=disable'],
      // If the machine runs out of memory, the backup should fail, and not a database.
      OomScoreAdj: 1000,
    },
  };
}

/** Starts the container, which runs until the signal is aborted. */
async function start({ engine, node, image }: HelperHost, container: string, signal: AbortSignal) {
  const request = { purpose: 'start the container of restic', signal };
  const query = { stream: true, stdin: true, stdout: true };
  const connection = await engine.attach(`/containers/${container}/attach`, { ...request, query });
  const output = connection.pipe(new Demultiplexer(engine.where, () => undefined));
  const heartbeat = setInterval(() => connection.write('.'), HEARTBEAT_SECONDS * 1000);
  connection.once('close', () => clearInterval(heartbeat));
  connection.on('error', (error) => output.destroy(error));
  const failure = (problem: string) =>
    resticErrors.noHelper({
      message: `The image ${image} on ${node} ${problem}, but needs restic 0.18 or later and a shell.`,
    });
  const [version] = await Promise.all([
    Promise.race([once(output, 'data'), finished(output)]),
    callEngine(engine, (docker) => docker.getContainer(container).start(), request).catch(
      (error: unknown) => {
        throw /executable file.* not found/.test(messageOf(error))
          ? failure('has no shell')
          : error;
      },
    ),
  ]);
  const problem = versionProblem(String(version));
  if (problem !== undefined) throw failure(problem);
}
