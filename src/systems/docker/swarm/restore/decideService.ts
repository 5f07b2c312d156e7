import { isDeepStrictEqual } from 'node:util';
import { listAt, objectAt, textAt, valueAt, type JsonObject } from '../../../shared/jsonValues';
import { type Definition, isServiceList } from '../../archive/layout';
import { mountMatchesVolume } from '../../inventory/volumes';
import { missingServiceFolders } from '../../changes/decideFolder';
import { shortListText } from '../../changes/decideNetwork';
import { differencesFromLive, expectedService, serviceOptions } from '../../changes/expectedState';
import {
  cannotRestore,
  BLOCKER_CODES,
  createUnlessBlocked,
  decideByRules,
  type ObjectDecision,
  type KindRules,
  type ObjectBlocker,
  type Planning,
} from '../../changes/model';
import {
  hasNewName,
  serviceMounts,
  unnamedVolumesByService,
  type UnnamedVolume,
} from '../../changes/unnamed';
import { isAbandoned } from './abandonedPlaces';
import { unmetConstraints } from './constraints';
import { getsDataOnReplacement, mayMissData, placeService } from './placement';
import { halfRestoredBlockers } from '../../compose/projects/halfRestored';
import { modeText } from '../../objects/serviceMode';

/** Returns a blocker if a mount would not find its volume from the backup. @param source may be a template */
function mountBlocker(source: string, planning: Planning): ObjectBlocker | undefined {
  const volumes = planning.source.definitions.filter(
    ({ kind, name }) => kind === 'volume' && mountMatchesVolume(source, name),
  );
  const restored = volumes.flatMap(({ name, node }) => {
    const target = planning.targetNameOf('volume', name, node);
    return target === undefined ? [] : [{ name, node, target }];
  });
  if (source.includes('{{')) {
    // A templated name can't be changed for a single task.
    const renamed = restored.filter(({ name, target }) => target !== name);
    if (renamed.length === 0) return undefined;
    const names = shortListText(renamed.map(({ name, target }) => `${name} (as ${target})`));
    const reason = `It mounts ${source}, a name for each task, and ${names} gets another name, so its task would not find it.`;
    return { code: BLOCKER_CODES.volumeSplit, acceptable: true, reason };
  }
  if (volumes.length > 0 && restored.length === 0) {
    const reason = `It mounts the volume ${source}, which is not restored: the engine would create an empty one.`;
    return { code: BLOCKER_CODES.volumeMissing, acceptable: true, reason };
  }
  // A mount has one name on all nodes. If its volumes get different names, some node gets an empty volume.
  if (new Set(restored.map(({ target }) => target)).size < 2) return undefined;
  const locations = restored.map(({ target, node = '' }) => `${target} on ${node}`);
  const reason =
    `It mounts the volume ${source}, which would be ${locations.join(' and ')}, and a mount has one name on all nodes. ` +
    'Give it the same new name on each node; otherwise the engine creates an empty one where the name differs.';
  return { code: BLOCKER_CODES.volumeSplit, acceptable: true, reason };
}

/** Decides how to restore a service. Its dependencies must be decided first. */
export function decideService(definition: Definition, planning: Planning): ObjectDecision {
  const { placed, unpinned, obstacle, note } = placeService(definition, planning);
  const rules = serviceRules(placed, planning);
  const loadNote = imageLoadNote(definition, planning);
  const create = (target: string) => {
    const blockers = serviceBlockers(placed, target, planning);
    if (obstacle !== undefined)
      blockers.push({ code: BLOCKER_CODES.volumeSplit, acceptable: true, reason: obstacle });
    const notes = [note, loadNote].filter((text) => text !== undefined);
    return createUnlessBlocked(blockers, planning, notes.join(' ') || undefined);
  };
  const decision = decideByRules(placed, planning, {
    ...rules,
    differences(live, isRenamed) {
      const found = rules.differences(live, isRenamed);
      if (found.length === 0 || placed === unpinned || mayMissData(definition, planning))
        return found;
      // A service that stays with its data is not restarted just for a constraint.
      return serviceRules(unpinned, planning).differences(live, isRenamed).length === 0
        ? []
        : found;
    },
    // Only its constraints change, so that it follows its data.
    isReplacedByDefault: (live) =>
      getsDataOnReplacement(definition, planning) &&
      (isDeepStrictEqual(live.value.Spec, definition.value.Spec) ||
        serviceRules(definition, planning).differences(live, false).length === 0),
    create,
  });
  const rejection = planning.facts.troubles?.get(definition.id)?.rejection;
  const isRejected = decision.action === 'leave' && rejection !== undefined;
  if (!isRejected || loadNote === undefined) return decision;
  // Images are loaded only for services that are written. Its settings already match, so nothing is lost.
  const creation = create(decision.target ?? definition.name);
  if (creation.action !== 'create') return { ...decision, ...creation };
  const reason = `Its tasks are rejected. ${creation.reason ?? ''}`;
  return { ...decision, ...creation, action: 'update', reason };
}

function imageLoadNote(definition: Definition, planning: Planning): string | undefined {
  const image = serviceImage(definition, planning) ?? '';
  const nodes = planning.facts.imageLoads?.get(image);
  return nodes && `The image ${image} is loaded from the backup on ${shortListText([...nodes])}.`;
}

/** Returns the rules for writing a service. An undo follows them too. */
export function serviceRules(definition: Definition, planning: Planning): KindRules {
  const { name } = definition;
  return {
    findLive: planning.findLive('service', name),
    differences(live) {
      const { expected } = expectedService(definition, live.name, planning);
      return differencesFromLive(expected, live, planning.target.names);
    },
    create: (target) =>
      createUnlessBlocked(serviceBlockers(definition, target, planning), planning),
    refusal(live) {
      const reason = `It is ${modeText(live)} and was ${modeText(definition)}. Docker can't change that. Remove the service first.`;
      return modeText(definition) === modeText(live)
        ? undefined
        : cannotRestore(BLOCKER_CODES.modeDiffers, reason);
    },
    // After scaling to zero, tasks are numbered from 1 again, like their volumes.
    replacing: () => (taskVolumes(definition, planning).length > 0 ? { stops: [name] } : {}),
  };
}

/** Lists the service's per-task unnamed volumes that were given a name. */
function taskVolumes({ name }: Definition, { source }: Planning): UnnamedVolume[] {
  return (unnamedVolumesByService(source).get(name) ?? []).filter(
    ({ id, slot }) =>
      slot !== undefined && source.definitions.some((one) => one.id === id && hasNewName(one)),
  );
}

function serviceBlockers(
  definition: Definition,
  target: string,
  planning: Planning,
): ObjectBlocker[] {
  const { expected, missing, spec } = expectedService(definition, target, planning);
  const found = halfRestoredBlockers(definition, planning, isAbandoned);
  for (const { kind, name } of missing.filter((one) => one.kind !== 'node')) {
    const isId = kind === 'network' && isServiceList(planning.source.manifest);
    const advice = isId ? ' Create it, and replace the ID in the file with its name.' : '';
    found.push({
      code: BLOCKER_CODES.dependencyMissing,
      reason: `It needs the ${kind} ${name}, which is not there and is not restored.${advice}`,
    });
  }
  const port = takenPort(expected.body, target, planning);
  if (port !== undefined) found.push({ code: BLOCKER_CODES.portTaken, reason: port });
  for (const mount of serviceMounts(definition)) {
    const source = textAt(mount, 'Source');
    const type = textAt(mount, 'Type');
    if ((type !== 'volume' && type !== 'cluster') || source === undefined) continue;
    const problem = mountBlocker(source, planning);
    if (problem !== undefined) found.push(problem);
  }
  found.push(...missingServiceFolders(definition, planning));
  const image = serviceImage(definition, planning);
  if (image !== undefined && planning.facts.images.get(image) === 'missing') {
    found.push({
      code: BLOCKER_CODES.imageMissing,
      acceptable: true,
      reason: `The image ${image} is on no engine, and its registry does not provide it, so no task can start.${storedTagAdvice(image, planning)}`,
    });
  }
  const gone = unmetConstraints(spec, planning);
  if (gone.length > 0) {
    found.push({
      code: BLOCKER_CODES.nodeLabelGone,
      acceptable: true,
      reason: `No node of the target meets ${gone.join(', ')}, so its tasks would not start.`,
    });
  }
  return found;
}

/** A backup stores the image of a service under its tag, which may refer to another image than the digest does. */
function storedTagAdvice(image: string, { source }: Planning): string {
  const tag = image.replace(/@.*$/, '');
  const isStored = source.manifest.images?.some(({ name, id }) => name === tag && !id);
  if (!isStored) return '';
  return ` The backup contains ${tag}, without the digest. To run that image, restore with \`--answer stripDigest=yes\`.`;
}

/** Returns the image reference that the restored service will use. */
export function serviceImage(
  definition: Definition,
  planning: Pick<Planning, 'choices'>,
): string | undefined {
  const task = objectAt(definition.value, 'Spec', 'TaskTemplate');
  const image = textAt(task, 'ContainerSpec', 'Image');
  return serviceOptions(planning).stripDigest === true ? image?.replace(/@.*$/, '') : image;
}

/** Lists the ports published through the ingress network, as `8080/tcp`. */
export function publishedPorts(spec: unknown): string[] {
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
