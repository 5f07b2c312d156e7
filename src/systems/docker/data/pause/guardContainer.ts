import { once } from 'node:events';
import { finished } from 'node:stream/promises';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import { shellScript } from '../../../../text/script';
import { infoSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import { Demultiplexer } from '../../engine/demultiplex';
import type { DockerEngine } from '../../engine/engine';
import type { EngineTarget } from '../../engine/target';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import { unpauseContainer } from './containers';
import script from './guardContainer.sh';
import { GuardError, type ArmedGuard, type GuardedPause, type PauseGuard } from './pauseGuard';

const DEFAULT_SOCKET = '/var/run/docker.sock';
const MOUNTED_SOCKET = '/engine.sock';
/** Extra time for the backup to resume the containers itself. */
const GRACE_SECONDS = 2;
const START_TIMEOUT_MS = 15_000;
const MAX_REPLY_CHARS = 300;

/**
 * A guard on the engine's machine. It has the engine's socket, so it runs only that machine's own programs, and none
 * from an image. It is also the record of its pause: a run that takes over removes the record, and so ends the guard.
 */
export class GuardContainer implements PauseGuard {
  readonly isOnEngine = true;

  constructor(
    private readonly engine: DockerEngine,
    private readonly host: EngineTarget['host'],
    private readonly helpers: HelperContainers,
  ) {}

  async createRecord(
    { containers, limitSeconds }: GuardedPause,
    labels: Record<string, string>,
    signal: AbortSignal,
  ): Promise<string> {
    const seconds = String(Math.ceil(limitSeconds) + GRACE_SECONDS);
    const args = [MOUNTED_SOCKET, seconds, ...containers.map(({ id }) => id)];
    try {
      const mounts = [
        { folder: '/usr', target: '/usr' },
        { folder: await this.#findSocket(signal), target: MOUNTED_SOCKET },
      ];
      return await this.helpers.createRunnable(mounts, settingsOf(args, labels), signal);
    } catch (error) {
      throwIfCancelled(signal);
      throw new GuardError(messageOf(error));
    }
  }

  async arm(
    _pause: GuardedPause,
    record: string,
    onLost: () => void,
    signal: AbortSignal,
  ): Promise<ArmedGuard> {
    const { engine } = this;
    // A proxy may refuse the backup what the socket allows the guard.
    await unpauseContainer(engine, { id: record, name: 'record' }, signal);
    // The connection outlasts a cancellation, after which the backup resumes the containers itself.
    const connected = new AbortController();
    const disconnect = () => connected.abort();
    const timer = setTimeout(disconnect, START_TIMEOUT_MS);
    signal.addEventListener('abort', disconnect);
    try {
      const request = { purpose: 'start the guard of a pause', signal: connected.signal };
      const query = { stream: true, stdin: true, stdout: true };
      const connection = await engine.attach(`/containers/${record}/attach`, { ...request, query });
      const output = connection.pipe(new Demultiplexer(engine.where, () => undefined));
      connection.on('error', (error) => output.destroy(error));
      const ended = finished(output).finally(() => connection.destroy());
      const [first] = await Promise.all([
        Promise.race([once(output, 'data'), ended]),
        callEngine(engine, (docker) => docker.getContainer(record).start(), request),
      ]);
      const reply = String(first ?? '').trim();
      if (reply !== 'ready') throw new Error(reply.slice(0, MAX_REPLY_CHARS) || 'It ended at once');
      output.on('data', onLost);
      void ended.then(onLost, onLost);
      return { release: () => void connection.write('over\n'), handOver: disconnect };
    } catch (error) {
      const reason = connected.signal.aborted ? 'It did not start in time' : messageOf(error);
      disconnect();
      throwIfCancelled(signal);
      throw new GuardError(reason);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', disconnect);
    }
  }

  async #findSocket(signal: AbortSignal): Promise<string> {
    const { engine, host } = this;
    if (host.kind === 'ssh' && host.socket !== undefined) return host.socket;
    const request = { purpose: 'find its socket', signal };
    const info = await callEngine(engine, (docker) => docker.info(), request, infoSchema);
    // Podman can create a folder in place of a missing source, so its path is not guessed.
    if ('BuildahVersion' in info) throw new Error('The path of Podman’s socket is not known');
    return DEFAULT_SOCKET;
  }
}

function settingsOf(args: readonly string[], Labels: Record<string, string>) {
  return {
    Labels,
    Entrypoint: ['/usr/bin/sh', '-c', shellScript([script]), 'guard', ...args],
    Env: ['PATH=/usr/bin:/usr/local/bin'],
    AttachStdin: true,
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      CapDrop: ['ALL'],
      ReadonlyRootfs: true,
      LogConfig: { Type: 'none' },
      // SELinux and remapped users would keep it from the socket.
      SecurityOpt: ['label=disable'],
      UsernsMode: 'host',
    },
  };
}
