import { isDeepStrictEqual } from 'node:util';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import { type Definition, isServiceList } from '../../archive/layout';
import { mountMatchesVolume } from '../../inventory/volumes';
import { missingServiceFolders } from '../../changes/decideFolder';
import { serviceImageBlockers, serviceLoginNote } from '../../changes/images/decideServiceImage';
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
import { decideTag } from './rebuiltTag';
import { getsDataOnReplacement, mayMissData, placeService } from './placement';
import { halfRestoredBlockers } from '../../compose/projects/halfRestored';
import { modeText } from '../../objects/serviceMode';
import { publishedPorts } from '../../objects/servicePorts';
import { isKeptStopped } from '../../changes/idlePrograms';
import { isDeletedService } from '../../changes/replacedStacks';
import { withoutTasks } from '../../cluster/stoppedServices';
import { isSelected } from '../../compose/projects/selection';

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
    const loginNote = serviceLoginNote(serviceImage(definition, planning), target, planning);
    const tag = decideTag(placed, target, planning);
    blockers.push(...tag.blockers);
    const notes = [note, loadNote, tag.note, loginNote].filter((text) => text !== undefined);
    return createUnlessBlocked(blockers, planning, notes.join(' ') || undefined);
  };
  const specDifferences = (live: Definition, isRenamed: boolean) => {
    const found = rules.differences(live, isRenamed);
    if (found.length === 0 || placed === unpinned || mayMissData(definition, planning))
      return found;
    // A service that stays with its data is not restarted just for a constraint.
    return serviceRules(unpinned, planning).differences(live, isRenamed).length === 0 ? [] : found;
  };
  const decision = decideByRules(placed, planning, {
    ...rules,
    differences(live, isRenamed) {
      const build = isRenamed ? undefined : decideTag(placed, live.name, planning).difference;
      return specDifferences(live, isRenamed).concat(build ?? []);
    },
    // Only its constraints change, so that it follows its data.
    isReplacedByDefault: (live) =>
      getsDataOnReplacement(definition, planning) &&
      (isDeepStrictEqual(live.value.Spec, definition.value.Spec) ||
        serviceRules(definition, planning).differences(live, false).length === 0),
    create,
  });
  const cause = decision.action === 'leave' && reasonToRewrite(definition, loadNote, planning);
  if (!cause) return decision;
  const creation = create(decision.target ?? definition.name);
  if (creation.action !== 'create') return { ...decision, ...creation };
  const reason = `${cause} ${creation.reason ?? ''}`.trim();
  return { ...decision, ...creation, action: 'update', reason };
}

/** Says why a service is written although its settings already match. Nothing is lost by that. */
function reasonToRewrite({ id }: Definition, loadNote: string | undefined, planning: Planning) {
  const { rejection, outdated } = planning.facts.troubles?.get(id) ?? {};
  // Images are loaded only for services that are written.
  if (rejection !== undefined && loadNote !== undefined) return 'Its tasks are rejected.';
  const mayReplace = conflictPolicyOf(planning.choices, id) === 'replace';
  return outdated && mayReplace ? 'Tasks of another release still run.' : undefined;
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
      const Spec = isKeptStopped(definition, planning.choices)
        ? withoutTasks(objectAt(definition.value, 'Spec'))
        : undefined;
      const wanted = Spec ? { ...definition, value: { ...definition.value, Spec } } : definition;
      const { expected } = expectedService(wanted, live.name, planning);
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
  found.push(...serviceImageBlockers(serviceImage(definition, planning), target, planning));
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

/** Returns the image reference that the restored service will use. */
export function serviceImage(
  definition: Definition,
  planning: Pick<Planning, 'choices'>,
): string | undefined {
  const task = objectAt(definition.value, 'Spec', 'TaskTemplate');
  const image = textAt(task, 'ContainerSpec', 'Image');
  return serviceOptions(planning).stripDigest === true ? image?.replace(/@.*$/, '') : image;
}

function takenPort(body: JsonObject, target: string, planning: Planning): string | undefined {
  for (const port of publishedPorts(body)) {
    const other = planning.target.definitions.find(
      (live) =>
        live.kind === 'service' &&
        live.name !== target &&
        publishedPorts(live.value.Spec).includes(port) &&
        !givesUpPort(live, port, planning),
    );
    if (other !== undefined) {
      return `Port ${port} is published by the service ${other.name} already.`;
    }
  }
  return undefined;
}

/** Whether the restore deletes an existing service, or replaces it with one that lacks the port. */
function givesUpPort(live: Definition, port: string, planning: Planning): boolean {
  const saved = planning.source.definitions.find(({ id }) => id === live.id);
  if (saved === undefined) return isDeletedService(live, planning);
  const { choices } = planning;
  return (
    isSelected(saved, choices) &&
    conflictPolicyOf(choices, saved.id) === 'replace' &&
    choices.rename?.[saved.id] === undefined &&
    !publishedPorts(saved.value.Spec).includes(port)
  );
}
