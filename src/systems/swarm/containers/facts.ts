import { defined } from '../../../core/defined';
import { listAt, objectAt, textAt, valueAt } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { composeService, labelsOf } from './order';
import { networksOf } from './references';
import { isRunning } from './replay';

/** What a container is, in a few words. */
export interface ContainerFacts {
  image: string;
  /** Whether it ran when the backup was made: a restore starts it only then. */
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
    running: isRunning(value),
    ...defined({ service }),
    mounts: listAt(value, 'Mounts').map((mount) => {
      const type = textAt(mount, 'Type') ?? 'bind';
      const source = textAt(mount, type === 'volume' ? 'Name' : 'Source') ?? '';
      const end = valueAt(mount, 'RW') === false ? ' (read-only)' : '';
      return `${type} ${source} → ${textAt(mount, 'Destination') ?? ''}${end}`;
    }),
    ports: Object.entries(objectAt(host, 'PortBindings')).flatMap(([port, places]) =>
      (Array.isArray(places) ? places : []).map(
        (place) => `${textAt(place, 'HostPort') || 'chosen by the engine'} → ${port}`,
      ),
    ),
    networks: networksOf(value),
  };
}

/** `running`, `exited with 1`, `unhealthy`: as the tree says it, and whether that is good. */
export function containerState(value: unknown): {
  words: string;
  state: 'good' | 'warning' | 'bad';
} {
  const state = objectAt(value, 'State');
  const status = textAt(state, 'Status') ?? 'unknown';
  const health = textAt(state, 'Health', 'Status');
  const code = Number(state.ExitCode ?? 0);
  if (status === 'running') {
    const isIll = health === 'unhealthy';
    return { words: isIll ? 'unhealthy' : 'running', state: isIll ? 'bad' : 'good' };
  }
  if (status === 'exited' && code !== 0) return { words: `exited with ${code}`, state: 'warning' };
  const isQuiet = status === 'exited' || status === 'created';
  return { words: status, state: isQuiet ? 'good' : 'warning' };
}

/** A folder or file of the engine's machine that a container mounts. */
export interface BindMount {
  container: string;
  node: string;
  source: string;
  target: string;
  readOnly: boolean;
}

/** What the containers among definitions mount from their machines, and no other definition contains. */
export function otherMounts(definitions: readonly Definition[]): BindMount[] {
  const files = new Set(
    definitions.flatMap(({ kind, name, node }) =>
      node !== undefined && (kind === 'config' || kind === 'secret') ? [`${node}/${name}`] : [],
    ),
  );
  return bindMounts(definitions).filter(({ node, source }) => !files.has(node + source));
}

/** What the containers among definitions mount from their machines, besides volumes. */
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

/** Says of each folder and file outside of volumes that it is in no backup. */
export function bindNotes(mounts: readonly BindMount[]): string[] {
  const users = new Map<string, string[]>();
  for (const { source, container } of mounts) {
    const known = users.get(source) ?? [];
    if (!known.includes(container)) users.set(source, [...known, container]);
  }
  return [...users].map(
    ([source, containers]) =>
      `Not included: ${source}, which ${containers.join(', ')} ${containers.length === 1 ? 'mounts' : 'mount'} from the machine.`,
  );
}

/** Labels for people: without those that Compose gives for itself. */
export function ownLabels(value: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(labelsOf(value)).filter(([key]) => !key.startsWith('com.docker.compose.')),
  );
}
