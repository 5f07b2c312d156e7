import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange, conflictPolicyOf } from '../../../../core/model/restoreChoices';
import {
  cloneJson,
  isObject,
  listAt,
  objectAt,
  textAt,
  type JsonObject,
} from '../../../shared/jsonValues';
import { type Definition, findDefinition } from '../../archive/layout';
import { answeredYes, type PlanInput, type RestoreSource } from '../../changes/model';
import {
  isSamePath,
  KEEP_UNNAMED,
  mountSourceAt,
  unnamedVolumesByService,
  type UnnamedVolume,
} from '../../changes/unnamed';

type Input = Pick<PlanInput, 'source' | 'target' | 'choices'>;

/** The label that marks a volume as one that the engine may prune (moby `volume/service`). */
const ANONYMOUS_LABEL = 'com.docker.volume.anonymous';
const SLOT_TEMPLATE = '{{.Task.Slot}}';

/**
 * Gives names to the unnamed volumes of the given services, and makes the services mount them. The engine creates a new
 * unnamed volume for each task, so restored content reaches a service only through a name.
 */
export function nameUnnamedVolumes(input: Input, services: ReadonlySet<string>): RestoreSource {
  const { source } = input;
  const names = new Map<string, string>();
  const changed = new Map<string, Definition>();
  for (const [service, volumes] of unnamedVolumesByService(source)) {
    if (!services.has(service)) continue;
    const mounts = mountsFor(service, volumes, input);
    for (const { names: own } of mounts) for (const [id, name] of own) names.set(id, name);
    const definition = findDefinition(source.definitions, 'service', service);
    if (definition === undefined) continue;
    changed.set(definition.id, withMounts(definition, mounts));
  }
  if (names.size === 0) return source;
  const definitions = source.definitions.map((one) => {
    const name = names.get(one.id);
    return name === undefined ? (changed.get(one.id) ?? one) : withVolumeName(one, name);
  });
  return { ...source, definitions };
}

interface NamedMount {
  path: string;
  /** The source in the service's mount. */
  source: string;
  /** The volumes' new names, by ID. */
  names: Map<string, string>;
}

/**
 * Chooses one name per path. Each task of a replicated service has its own volume, so the name includes the task's
 * slot.
 */
function mountsFor(
  service: string,
  volumes: readonly UnnamedVolume[],
  { choices }: Input,
): NamedMount[] {
  // A recreated service numbers its tasks from 1, whatever their slots were.
  const slots = [...new Set(volumes.flatMap(({ slot }) => slot ?? []))].sort((a, b) => a - b);
  return [...new Set(volumes.map(({ path }) => path))].map((path) => {
    const volumesAtPath = volumes.filter((one) => one.path === path);
    const base = volumeNameFor(service, path);
    const [only] = volumesAtPath;
    // If the user renamed a single volume, that name is mounted.
    const isUserNamed =
      volumesAtPath.length === 1 && choices.rename?.[only?.id ?? ''] !== undefined;
    const isPerTask = slots.length > 0 && !isUserNamed;
    const names = volumesAtPath.map(
      ({ id, slot }) =>
        [
          id,
          isPerTask && slot !== undefined ? `${base}-${slots.indexOf(slot) + 1}` : base,
        ] as const,
    );
    return { path, source: isPerTask ? `${base}-${SLOT_TEMPLATE}` : base, names: new Map(names) };
  });
}

/** Returns `store-data-db` for `/data/db` in the service `store`. */
function volumeNameFor(service: string, path: string): string {
  const slug = path.replace(/[^\w.-]+/g, '-').replace(/^[-.]+|-+$/g, '');
  return `${service}-${slug || 'volume'}`.slice(0, 200);
}

function withVolumeName(volume: Definition, name: string): Definition {
  const { [ANONYMOUS_LABEL]: _, ...Labels } = objectAt(volume.value, 'Labels');
  return { ...volume, name, value: { ...volume.value, Name: name, Labels } };
}

function withMounts(service: Definition, mounts: readonly NamedMount[]): Definition {
  const value = cloneJson(service.value as JsonObject) as JsonObject;
  const task = objectAt(value, 'Spec', 'TaskTemplate');
  const container = objectAt(task, 'ContainerSpec');
  const all = listAt(container, 'Mounts');
  for (const { path, source } of mounts) {
    const existing = all.find((one) => isSamePath(textAt(one, 'Target'), path));
    if (isObject(existing)) existing.Source = source;
    else all.push({ Type: 'volume', Source: source, Target: path });
  }
  container.Mounts = all;
  return { ...service, value };
}

/**
 * Returns the services whose unnamed volumes get names. The volumes of an unchanged service are left alone, because
 * their content is already in place.
 *
 * @param changes the plan before any volume was named
 */
export function servicesToName(input: Input, changes: readonly PlannedChange[]): Set<string> {
  const { source, target, choices } = input;
  const found = new Set<string>();
  if (answeredYes(choices, KEEP_UNNAMED)) return found;
  const stopped = new Set(
    changes.filter(isActiveChange).flatMap((change) => stopsOf(change).stops ?? []),
  );
  for (const [service, volumes] of unnamedVolumesByService(source)) {
    const live = findDefinition(target.definitions, 'service', service);
    const change = changes.find(({ id }) => id === `service/${service}`);
    const volumeChanges = changes.filter(({ id }) => volumes.some((volume) => volume.id === id));
    const hasGeneratedName = (path: string) =>
      live !== undefined &&
      mountSourceAt(live, path)?.startsWith(volumeNameFor(service, path)) === true;
    if (live === undefined || volumes.some(({ path }) => hasGeneratedName(path)))
      found.add(service);
    else if (change?.chosen !== true) {
      if (volumeChanges.some(({ id }) => conflictPolicyOf(choices, id) === 'rename'))
        found.add(service);
    } else if (isActiveChange(change)) found.add(service);
    else if (change.action === 'leave' && conflictPolicyOf(choices, change.id) !== 'skip') {
      const isTouched = volumeChanges.some(({ chosen, action }) => chosen && action !== 'leave');
      if (isTouched || stopped.has(service)) found.add(service);
    }
  }
  return found;
}

/** Derives the same services from the final plan, in which only their volumes have a new name. */
export function namedServices(
  source: RestoreSource,
  changes: readonly PlannedChange[],
): Set<string> {
  const named = new Set(changes.flatMap(({ id, target }) => (target === undefined ? [] : id)));
  return new Set(
    [...unnamedVolumesByService(source)].flatMap(([service, volumes]) =>
      volumes.some(({ id }) => named.has(id)) ? service : [],
    ),
  );
}
