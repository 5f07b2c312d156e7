import { listAt, objectAt, textAt, valueAt, type JsonObject } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { namesVolume } from '../volumes';
import { list } from './decideNetwork';
import { differsFrom, expectedService, serviceOptions } from './expected';
import {
  cannot,
  CODES,
  createUnless,
  decideBy,
  type Decision,
  type Hindrance,
  type Planning,
} from './model';
import { unmetConstraints } from './placement';
import { hasNewName, mountsOf, unnamedOf, type UnnamedVolume } from './unnamed';

/** Why a service would not find the volume of a mount as the backup had it. @param source may be a template */
function mountProblem(source: string, planning: Planning): Hindrance | undefined {
  const volumes = planning.source.definitions.filter(
    ({ kind, name }) => kind === 'volume' && namesVolume(source, name),
  );
  const restored = volumes.flatMap(({ name, node }) => {
    const target = planning.available('volume', name, node);
    return target === undefined ? [] : [{ name, node, target }];
  });
  if (source.includes('{{')) {
    // A name that is made up for each task can't be changed for one of them.
    const renamed = restored.filter(({ name, target }) => target !== name);
    if (renamed.length === 0) return undefined;
    const names = list(renamed.map(({ name, target }) => `${name} (as ${target})`));
    const reason = `It mounts ${source}, a name for each task, and ${names} gets another name, so its task would not find it.`;
    return { code: CODES.volumeSplit, acceptable: true, reason };
  }
  if (volumes.length > 0 && restored.length === 0) {
    const reason = `It mounts the volume ${source}, which is not restored: the engine would create an empty one.`;
    return { code: CODES.volumeMissing, acceptable: true, reason };
  }
  // A mount has one name for all nodes: where volumes of that name get several, some node would have an empty one.
  if (new Set(restored.map(({ target }) => target)).size < 2) return undefined;
  const words = restored.map(({ target, node = '' }) => `${target} on ${node}`);
  const reason =
    `It mounts the volume ${source}, which would be ${words.join(' and ')}, and a mount has one name on all nodes. ` +
    'Give it the same new name on each node; otherwise the engine creates an empty one where the name differs.';
  return { code: CODES.volumeSplit, acceptable: true, reason };
}

/** What a service gets, once all it needs has been decided. */
export function decideService(definition: Definition, planning: Planning): Decision {
  const { name } = definition;
  const note = isJob(definition) ? 'It is a job: it runs again.' : undefined;
  return decideBy(definition, planning, {
    live: planning.live('service', name),
    differences(live) {
      const { expected } = expectedService(definition, live.name, planning);
      return differsFrom(expected, live, planning.target.names);
    },
    create: (target) => createUnless(hindrancesOf(definition, target, planning), planning, note),
    refusal(live) {
      const reason = `It is ${modeOf(live)} and was ${modeOf(definition)}. Docker can't change that. Remove the service first.`;
      return modeOf(definition) === modeOf(live) ? undefined : cannot(CODES.modeDiffers, reason);
    },
    // From zero, tasks are counted from 1 again, as their volumes are.
    replacing: () => (taskVolumes(definition, planning).length > 0 ? { stops: [name] } : {}),
  });
}

/** Volumes of single tasks that had no name, and have got one. */
function taskVolumes({ name }: Definition, { source }: Planning): UnnamedVolume[] {
  return (unnamedOf(source).get(name) ?? []).filter(
    ({ id, slot }) =>
      slot !== undefined && source.definitions.some((one) => one.id === id && hasNewName(one)),
  );
}

function hindrancesOf(definition: Definition, target: string, planning: Planning): Hindrance[] {
  const { expected, missing, spec } = expectedService(definition, target, planning);
  const found: Hindrance[] = [];
  for (const { kind, name } of missing.filter((one) => one.kind !== 'node')) {
    found.push({
      code: CODES.dependencyMissing,
      reason: `It needs the ${kind} ${name}, which is not there and is not restored.`,
    });
  }
  const port = takenPort(expected.body, target, planning);
  if (port !== undefined) found.push({ code: CODES.portTaken, reason: port });
  for (const mount of mountsOf(definition)) {
    const [source, type] = [textAt(mount, 'Source'), textAt(mount, 'Type')];
    if ((type !== 'volume' && type !== 'cluster') || source === undefined) continue;
    const problem = mountProblem(source, planning);
    if (problem !== undefined) found.push(problem);
  }
  // A swarm decides again where each task runs.
  const volumes = taskVolumes(definition, planning);
  const nodes = [...new Set(volumes.map(({ node }) => planning.nodeFor(node)?.name ?? node))];
  if (nodes.length > 1) {
    const reason =
      `Its tasks had volumes without a name on ${list(nodes)}. A task that starts on another node than before finds ` +
      'an empty volume, or that of another task.';
    found.push({ code: CODES.volumeSplit, acceptable: true, reason });
  }
  const image = imageOf(definition, planning);
  if (image !== undefined && planning.facts.images.get(image) === 'missing') {
    found.push({
      code: CODES.imageMissing,
      acceptable: true,
      reason: `The image ${image} is on no engine, and its registry does not provide it, so no task can start.`,
    });
  }
  const gone = unmetConstraints(spec, planning);
  if (gone.length > 0) {
    found.push({
      code: CODES.nodeLabelGone,
      acceptable: true,
      reason: `No node of the target meets ${gone.join(', ')}, so its tasks would not start.`,
    });
  }
  return found;
}

/** The image of a service as it will be asked for. */
export function imageOf(
  definition: Definition,
  planning: Pick<Planning, 'choices'>,
): string | undefined {
  const task = objectAt(definition.value, 'Spec', 'TaskTemplate');
  const image = textAt(task, 'ContainerSpec', 'Image');
  return serviceOptions(planning).stripDigest === true ? image?.replace(/@.*$/, '') : image;
}

/** As `8080/tcp`. */
function publishedPorts(spec: unknown): string[] {
  return listAt(spec, 'EndpointSpec', 'Ports').flatMap((port) => {
    const number = valueAt(port, 'PublishedPort');
    if (typeof number !== 'number' || number === 0) return [];
    if (textAt(port, 'PublishMode') === 'host') return [];
    return `${number}/${textAt(port, 'Protocol') ?? 'tcp'}`;
  });
}

function takenPort(body: JsonObject, target: string, planning: Planning): string | undefined {
  for (const port of publishedPorts(body)) {
    const other = planning.target.definitions.find(
      ({ kind, name, value }) =>
        kind === 'service' && name !== target && publishedPorts(value.Spec).includes(port),
    );
    if (other !== undefined) {
      return `Port ${port} is published by the service ${other.name} already.`;
    }
  }
  return undefined;
}

const MODES = [
  ['ReplicatedJob', 'a replicated job'],
  ['GlobalJob', 'a global job'],
  ['Global', 'global'],
] as const;

function modeOf(definition: Definition): string {
  const mode = objectAt(definition.value, 'Spec', 'Mode');
  return MODES.find(([key]) => mode[key] !== undefined && mode[key] !== null)?.[1] ?? 'replicated';
}

/** Whether its tasks run to an end. */
export function isJob(definition: Definition): boolean {
  return modeOf(definition).endsWith('job');
}
