import { defined } from '../../../../core/util/defined';
import { listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { composeService, containerLabels } from './order';
import { containerNetworks } from './references';
import { isContainerRunning } from './createRequest';

/** A short description of a container. */
export interface ContainerFacts {
  image: string;
  /** Whether it was running at the time of the backup. Only then does a restore start it. */
  running: boolean;
  /** The service of its Compose project. */
  service?: string;
  /** `volume data → /data (read-only)` */
  mounts: string[];
  /** `8080 → 80/tcp` */
  ports: string[];
  networks: string[];
}

export function containerFacts(value: unknown): ContainerFacts {
  const host = objectAt(value, 'HostConfig');
  const service = composeService(value);
  return {
    image: textAt(value, 'Config', 'Image') ?? '',
    running: isContainerRunning(value),
    ...defined({ service }),
    mounts: listAt(value, 'Mounts').map((mount) => {
      const type = textAt(mount, 'Type') ?? 'bind';
      const source = textAt(mount, type === 'volume' ? 'Name' : 'Source') ?? '';
      const end = valueAt(mount, 'RW') === false ? ' (read-only)' : '';
      return `${type} ${source} → ${textAt(mount, 'Destination') ?? ''}${end}`;
    }),
    ports: Object.entries(objectAt(host, 'PortBindings')).flatMap(([port, bindings]) =>
      (Array.isArray(bindings) ? bindings : []).map(
        (binding) => `${textAt(binding, 'HostPort') || 'chosen by the engine'} → ${port}`,
      ),
    ),
    networks: containerNetworks(value),
  };
}

/** Returns a container's state for the tree (`running`, `exited with 1`, `unhealthy`), and its severity. */
export function containerState(value: unknown): {
  text: string;
  state: 'good' | 'warning' | 'bad';
} {
  const state = objectAt(value, 'State');
  const status = textAt(state, 'Status') ?? 'unknown';
  const health = textAt(state, 'Health', 'Status');
  const code = Number(state.ExitCode ?? 0);
  if (status === 'running') {
    const isUnhealthy = health === 'unhealthy';
    return { text: isUnhealthy ? 'unhealthy' : 'running', state: isUnhealthy ? 'bad' : 'good' };
  }
  if (status === 'exited' && code !== 0) return { text: `exited with ${code}`, state: 'warning' };
  const isIdle = status === 'exited' || status === 'created';
  return { text: status, state: isIdle ? 'good' : 'warning' };
}

/** A folder or file of the engine's machine that a container mounts. */
export interface BindMount {
  container: string;
  node: string;
  source: string;
  target: string;
  readOnly: boolean;
}

/** Lists the bind mounts of all containers among the definitions. */
export function bindMounts(definitions: readonly Definition[]): BindMount[] {
  const containers = definitions.filter(({ kind }) => kind === 'container');
  return containers.flatMap(({ name, node = '', value }) =>
    listAt(value, 'Mounts')
      .filter((mount) => textAt(mount, 'Type') === 'bind')
      .map((mount) => ({
        container: name,
        node,
        source: textAt(mount, 'Source') ?? '',
        target: textAt(mount, 'Destination') ?? '',
        readOnly: valueAt(mount, 'RW') === false,
      })),
  );
}

/** Returns a container's labels without Compose's internal ones. */
export function containerUserLabels(value: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(containerLabels(value)).filter(
      ([key]) => !key.startsWith('com.docker.compose.'),
    ),
  );
}
