import { defined } from '../../../core/defined';
import { policyOf } from '../../../core/restoreChoices';
import { listAt, objectAt, textAt, type JsonObject } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { namesVolume } from '../volumes';
import { list } from './decideNetwork';
import { differsFrom, expectedService, serviceOptions } from './expected';
import { accepts, underOtherName, CODES, type Decision, type Planning } from './model';
import { unmetConstraints } from './placement';
import { hasNewName, unnamedOf, type UnnamedVolume } from './unnamed';

/** What stands in the way of a service; what can be accepted is asked. */
export interface Hindrance {
  code: string;
  reason: string;
  acceptable?: boolean;
}

/** Volumes that a service would not find as the backup had them. */
function volumeHindrances(service: Definition, planning: Planning): Hindrance[] {
  return mountedNames(service).flatMap((source) => {
    const matching = planning.source.definitions.filter(
      ({ kind, name }) => kind === 'volume' && namesVolume(source, name),
    );
    const found = source.includes('{{')
      ? templateHindrance(source, matching, planning)
      : (missingHindrance(source, matching, planning) ??
        splitHindrance(source, matching, planning));
    return found ?? [];
  });
}

function missingHindrance(
  source: string,
  volumes: readonly Definition[],
  planning: Planning,
): Hindrance | undefined {
  const isThere = volumes.some((one) => nameOf(one, planning) !== undefined);
  if (volumes.length === 0 || isThere) return undefined;
  return {
    code: CODES.volumeMissing,
    acceptable: true,
    reason: `It mounts the volume ${source}, which is not restored: the engine would create an empty one.`,
  };
}

/** A mount has one name for all nodes: where volumes of that name get several, some node would have an empty one. */
function splitHindrance(
  source: string,
  volumes: readonly Definition[],
  planning: Planning,
): Hindrance | undefined {
  const places = volumes.flatMap((one) => {
    const name = nameOf(one, planning);
    return name === undefined ? [] : [{ name, node: one.node ?? '' }];
  });
  if (new Set(places.map(({ name }) => name)).size < 2) return undefined;
  const words = places.map(({ name, node }) => `${name} on ${node}`);
  return {
    code: CODES.volumeSplit,
    acceptable: true,
    reason:
      `It mounts the volume ${source}, which would be ${words.join(' and ')}, and a mount has one name on all nodes. ` +
      'Give it the same new name on each node; otherwise the engine creates an empty one where the name differs.',
  };
}

/** A name that is made up for each task can't be changed for one of them. */
function templateHindrance(
  source: string,
  volumes: readonly Definition[],
  planning: Planning,
): Hindrance | undefined {
  const renamed = volumes.flatMap((one) => {
    const name = nameOf(one, planning);
    return name === undefined || name === one.name ? [] : [`${one.name} (as ${name})`];
  });
  if (renamed.length === 0) return undefined;
  return {
    code: CODES.volumeSplit,
    acceptable: true,
    reason: `It mounts ${source}, a name for each task, and ${list(renamed)} gets another name, so its task would not find it.`,
  };
}

function nameOf({ name, node }: Definition, planning: Planning): string | undefined {
  return planning.available('volume', name, node);
}

/** Names of the volumes that a service mounts, templates unfilled. */
function mountedNames(service: Definition): string[] {
  const task = objectAt(objectAt(service.value, 'Spec'), 'TaskTemplate');
  return listAt(objectAt(task, 'ContainerSpec'), 'Mounts').flatMap((mount) => {
    const source = textAt(mount, 'Source');
    const type = textAt(mount, 'Type');
    return (type === 'volume' || type === 'cluster') && source !== undefined ? [source] : [];
  });
}

/** What a service gets, once all it needs has been decided. */
export function decideService(definition: Definition, planning: Planning): Decision {
  const { name, id } = definition;
  const live = planning.live('service', name);
  const explicit = planning.choices.rename?.[id];
  if (live === undefined && explicit === undefined) return carry(definition, name, planning);
  const found = live === undefined ? [] : differences(definition, live, planning);
  if (live !== undefined && explicit === undefined && found.length === 0)
    return { action: 'leave' };
  const policy = policyOf(planning.choices, id);
  if (policy === 'rename' || explicit !== undefined) {
    return underOtherName(definition, planning, {
      same: (other) => differences(definition, other, planning).length === 0,
      create: (target) => ({ ...carry(definition, target, planning), target }),
    });
  }
  if (policy === 'skip' || live === undefined) {
    return { action: 'conflict', code: CODES.differs, differences: found };
  }
  if (modeOf(definition) !== modeOf(live)) {
    return {
      action: 'cannot',
      code: CODES.modeDiffers,
      differences: found,
      reason: `It is ${modeOf(live)} and was ${modeOf(definition)}. Docker can't change that. Remove the service first.`,
    };
  }
  const made = carry(definition, name, planning);
  if (made.action !== 'create') return { ...made, differences: found };
  const isCounted = namedVolumes(definition, planning).some(({ slot }) => slot !== undefined);
  // From zero, tasks are counted from 1 again, as their volumes are.
  const stops = isCounted ? { stops: [name] } : {};
  return { ...made, ...stops, action: 'update', differences: found, destructive: true };
}

/** Volumes of the service that had no name, and have got one. */
function namedVolumes({ name }: Definition, { source }: Planning): UnnamedVolume[] {
  return (unnamedOf(source).get(name) ?? []).filter(({ id }) =>
    source.definitions.some((one) => one.id === id && hasNewName(one)),
  );
}

/** Tasks that had an unnamed volume each, on several nodes: a swarm decides again where each of them runs. */
function scatterHindrance(definition: Definition, planning: Planning): Hindrance[] {
  const volumes = namedVolumes(definition, planning).filter(({ slot }) => slot !== undefined);
  const nodes = [...new Set(volumes.map(({ node }) => planning.nodeFor(node)?.name ?? node))];
  if (nodes.length < 2) return [];
  return [
    {
      code: CODES.volumeSplit,
      acceptable: true,
      reason:
        `Its tasks had volumes without a name on ${list(nodes)}. A task that starts on another node than before finds ` +
        'an empty volume, or that of another task.',
    },
  ];
}

function differences(definition: Definition, live: Definition, planning: Planning): string[] {
  const { expected } = expectedService(definition, live.name, planning);
  return differsFrom(expected, live, planning.target.names);
}

/** Creates or updates it, unless something stands in the way. */
function carry(definition: Definition, target: string, planning: Planning): Decision {
  const hindrances = hindrancesOf(definition, target, planning);
  const stops = ({ code, acceptable }: Hindrance) =>
    acceptable !== true || !accepts(planning.choices, code);
  const [first] = [
    ...hindrances.filter(({ acceptable }) => acceptable !== true),
    ...hindrances.filter((one) => one.acceptable === true && stops(one)),
  ];
  const reasons = hindrances.map(({ reason }) => reason);
  if (first !== undefined) {
    return {
      action: 'cannot',
      code: first.code,
      ...(first.acceptable === true ? { acceptable: true } : {}),
      reason: reasons.join(' '),
    };
  }
  if (isJob(definition)) reasons.push('It is a job: it runs again.');
  const [code] = hindrances.map((one) => one.code);
  return {
    action: 'create',
    ...defined({ code }),
    ...(reasons.length === 0 ? {} : { reason: reasons.join(' ') }),
  };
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
  found.push(...volumeHindrances(definition, planning), ...scatterHindrance(definition, planning));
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
  const task = objectAt(objectAt(definition.value, 'Spec'), 'TaskTemplate');
  const image = textAt(objectAt(task, 'ContainerSpec'), 'Image');
  return serviceOptions(planning).stripDigest === true ? image?.replace(/@.*$/, '') : image;
}

interface Port {
  number: number;
  protocol: string;
}

function publishedPorts(body: JsonObject): Port[] {
  return listAt(objectAt(body, 'EndpointSpec'), 'Ports').flatMap((port) => {
    const number = objectAt({ port }, 'port').PublishedPort;
    if (typeof number !== 'number' || number === 0) return [];
    if (textAt(port, 'PublishMode') === 'host') return [];
    return [{ number, protocol: textAt(port, 'Protocol') ?? 'tcp' }];
  });
}

function takenPort(body: JsonObject, target: string, planning: Planning): string | undefined {
  for (const { number, protocol } of publishedPorts(body)) {
    const other = planning.target.definitions.find(
      (live) =>
        live.kind === 'service' &&
        live.name !== target &&
        publishedPorts(objectAt(live.value, 'Spec')).some(
          (one) => one.number === number && one.protocol === protocol,
        ),
    );
    if (other !== undefined) {
      return `Port ${number}/${protocol} is published by the service ${other.name} already.`;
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
  const mode = objectAt(objectAt(definition.value, 'Spec'), 'Mode');
  return MODES.find(([key]) => mode[key] !== undefined && mode[key] !== null)?.[1] ?? 'replicated';
}

/** Whether its tasks run to an end. */
export function isJob(definition: Definition): boolean {
  return modeOf(definition).endsWith('job');
}
