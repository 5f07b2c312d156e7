import type { PlannedChange } from '../../../core/plan';
import { isActive, policyOf } from '../../../core/restoreChoices';
import { copyOf, isObject, listAt, objectAt, textAt, type JsonObject } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { findDefinition } from '../archive/layout';
import { constrainedNode } from '../archive/references';
import { answered, type PlanInput, type Source } from './model';
import { nodeOf } from './planner';
import { isSamePath, KEEP_UNNAMED, mountedAt, unnamedOf, type UnnamedVolume } from './unnamed';

type Input = Pick<PlanInput, 'source' | 'target' | 'choices'>;

/** Label by which an engine knows a volume that it may prune (moby `volume/service`). */
const ANONYMOUS = 'com.docker.volume.anonymous';
const SLOT = '{{.Task.Slot}}';

/**
 * Gives names to the unnamed volumes of some services, and lets these services mount them. An engine makes a new unnamed
 * volume for each task, so only by a name does the content reach the service.
 */
export function nameVolumes(input: Input, services: ReadonlySet<string>): Source {
  const { source } = input;
  const names = new Map<string, string>();
  const changed = new Map<string, Definition>();
  for (const [service, volumes] of unnamedOf(source)) {
    if (!services.has(service)) continue;
    const mounts = mountsFor(service, volumes, input);
    for (const { names: own } of mounts) for (const [id, name] of own) names.set(id, name);
    const definition = findDefinition(source.definitions, 'service', service);
    if (definition === undefined) continue;
    changed.set(definition.id, withMounts(definition, mounts, pinOf(definition, volumes, input)));
  }
  if (names.size === 0) return source;
  const definitions = source.definitions.map((one) => {
    const name = names.get(one.id);
    return name === undefined ? (changed.get(one.id) ?? one) : renamed(one, name);
  });
  return { ...source, definitions };
}

interface NamedMount {
  path: string;
  /** As the service names it. */
  source: string;
  /** Names of the volumes, by their ids. */
  names: Map<string, string>;
}

/** One name for each path. The tasks of a replicated service have a volume each, so the task's number is part of it. */
function mountsFor(
  service: string,
  volumes: readonly UnnamedVolume[],
  { choices }: Input,
): NamedMount[] {
  // A service that is created again counts its tasks from 1, whatever their numbers were.
  const slots = [...new Set(volumes.flatMap(({ slot }) => slot ?? []))].sort((a, b) => a - b);
  return [...new Set(volumes.map(({ path }) => path))].map((path) => {
    const own = volumes.filter((one) => one.path === path);
    const base = nameFor(service, path);
    const [only] = own;
    // The user's own name for a single volume is the one that is mounted.
    const isOwnName = own.length === 1 && choices.rename?.[only?.id ?? ''] !== undefined;
    const isPerTask = slots.length > 0 && !isOwnName;
    const names = own.map(
      ({ id, slot }) =>
        [
          id,
          isPerTask && slot !== undefined ? `${base}-${slots.indexOf(slot) + 1}` : base,
        ] as const,
    );
    return { path, source: isPerTask ? `${base}-${SLOT}` : base, names: new Map(names) };
  });
}

/** `store-data-db` of `/data/db` in `store`. */
function nameFor(service: string, path: string): string {
  const place = path.replace(/[^\w.-]+/g, '-').replace(/^[-.]+|-+$/g, '');
  return `${service}-${place || 'volume'}`.slice(0, 200);
}

function renamed(volume: Definition, name: string): Definition {
  const { [ANONYMOUS]: _, ...Labels } = objectAt(volume.value, 'Labels');
  return { ...volume, name, value: { ...volume.value, Name: name, Labels } };
}

function withMounts(
  service: Definition,
  mounts: readonly NamedMount[],
  pin: string | undefined,
): Definition {
  const value = copyOf(service.value as JsonObject) as JsonObject;
  const task = objectAt(value, 'Spec', 'TaskTemplate');
  const container = objectAt(task, 'ContainerSpec');
  const all = listAt(container, 'Mounts');
  for (const { path, source } of mounts) {
    const known = all.find((one) => isSamePath(textAt(one, 'Target'), path));
    if (isObject(known)) known.Source = source;
    else all.push({ Type: 'volume', Source: source, Target: path });
  }
  container.Mounts = all;
  if (pin !== undefined) {
    const placement = objectAt(task, 'Placement');
    task.Placement = { ...placement, Constraints: [...listAt(placement, 'Constraints'), pin] };
  }
  return { ...service, value };
}

/**
 * The constraint that keeps the tasks of a replicated service on the node that has their volumes: elsewhere they would
 * start with empty ones. Undefined where there is no other node, or the service names one itself.
 */
function pinOf(
  service: Definition,
  volumes: readonly UnnamedVolume[],
  input: Input,
): string | undefined {
  const [first, ...others] = new Set(volumes.map(({ node }) => nodeOf(node, input)));
  if (input.target.nodes.length < 2 || first === undefined || others.length > 0) return undefined;
  if (volumes.every(({ slot }) => slot === undefined)) return undefined;
  const task = objectAt(service.value, 'Spec', 'TaskTemplate');
  const constraints = listAt(task, 'Placement', 'Constraints');
  const isPinned = constraints.some(
    (one) =>
      typeof one === 'string' &&
      one.includes('==') &&
      (constrainedNode(one) !== undefined || /^\s*node\.hostname\b/i.test(one)),
  );
  const node = volumes[0]?.node ?? '';
  const known = [...input.source.names.node].find(([, name]) => name === node)?.[0];
  return isPinned ? undefined : `node.id==${known ?? node}`;
}

/**
 * Services whose unnamed volumes get names. Those of a service that stays as it is stay, too: their content is where it
 * belongs.
 *
 * @param changes as planned while no volume had got a name
 */
export function servicesToName(input: Input, changes: readonly PlannedChange[]): Set<string> {
  const { source, target, choices } = input;
  const found = new Set<string>();
  if (answered(choices, KEEP_UNNAMED)) return found;
  const stopped = new Set(changes.filter(isActive).flatMap(({ stops = [] }) => stops));
  for (const [service, volumes] of unnamedOf(source)) {
    const live = findDefinition(target.definitions, 'service', service);
    const change = changes.find(({ id }) => id === `service/${service}`);
    const own = changes.filter(({ id }) => volumes.some((volume) => volume.id === id));
    const isOurs = (path: string) =>
      live !== undefined && mountedAt(live, path)?.startsWith(nameFor(service, path)) === true;
    if (live === undefined || volumes.some(({ path }) => isOurs(path))) found.add(service);
    else if (change?.chosen !== true) {
      if (own.some(({ id }) => policyOf(choices, id) === 'rename')) found.add(service);
    } else if (isActive(change)) found.add(service);
    else if (change.action === 'leave' && policyOf(choices, change.id) !== 'skip') {
      const isTouched = own.some(({ chosen, action }) => chosen && action !== 'leave');
      if (isTouched || stopped.has(service)) found.add(service);
    }
  }
  return found;
}

/** The same services, told by the plan that is carried out: only there have their volumes another name. */
export function namedServices(source: Source, changes: readonly PlannedChange[]): Set<string> {
  const named = new Set(changes.flatMap(({ id, target }) => (target === undefined ? [] : id)));
  return new Set(
    [...unnamedOf(source)].flatMap(([service, volumes]) =>
      volumes.some(({ id }) => named.has(id)) ? service : [],
    ),
  );
}
