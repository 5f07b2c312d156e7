import { objectAt } from '../../../shared/jsonValues';
import { definitionId, PROJECT_LABEL, type Definition } from '../../archive/layout';
import {
  differingPaths as differencesOf,
  portable,
  type PortableDefinition,
} from '../../objects/portable';
import { normalizedPath } from '../../objects/folders/mounts';
import { isInRestoredFolder } from '../../changes/decideFolder';
import { HOSTNAME, needsSavedHostname } from '../../changes/hostnames';
import { shortListText } from '../../changes/decideNetwork';
import {
  cannotRestore,
  BLOCKER_CODES,
  createUnlessBlocked,
  decideByRules,
  decideMissingNode,
  type Decision,
  type ObjectBlocker,
  type Planning,
  type TargetNode,
} from '../../changes/model';
import { blockedFiles, nodePathKey } from '../files/decideFile';
import { halfRestoredBlockers } from './halfRestored';
import { bindMounts } from '../../objects/containers/facts';
import { mountedFileName } from '../../objects/mountedFiles';
import { isTransient, containerLabels, requiredContainers } from '../../objects/containers/order';
import { portableContainerBody } from '../../objects/containers/portable';
import {
  referencedContainers,
  containerNetworks,
  containerVolumes,
  type NameMapping,
} from '../../objects/containers/references';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { portsCollide, publishedPorts } from '../../objects/containers/ports';
import {
  imageBlockers,
  imageNote,
  runsOtherImage,
  withImageOf,
} from '../../changes/images/decideImage';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import {
  DATA_NOT_RESTORED,
  displacesContainer,
  KEPT_STOPPED,
  recreatesVolume,
  RUNNING,
  SECOND_WRITER,
} from './changeKinds';
import { isAwaitedBy, keepsRunning } from './dependsOn';
import { secondWriterReason } from './secondWriter';
import { makesWay } from './selection';
import { unrestoredDataReason } from './unrestoredData';
import { isKeptStopped, runsAgain } from '../../changes/idlePrograms';

const REPLACE_REASON =
  'The existing container is stopped, and removed once the new one has been started.';

/** Maps the names of a container's dependencies to their names on the target. */
function plannedNamesOf(
  { node }: Definition,
  planning: Pick<Planning, 'targetNameOf'>,
): NameMapping {
  const find = (kind: 'network' | 'volume' | 'container') => (name: string) =>
    planning.targetNameOf(kind, name, node) ?? planning.targetNameOf(kind, name) ?? name;
  return { network: find('network'), volume: find('volume'), container: find('container') };
}

/** Decides how to restore a container. Its networks, volumes and required containers must be decided first. */
export function decideContainer(definition: Definition, planning: Planning): Decision {
  const { name } = definition;
  const node = planning.nodeFor(definition.node ?? '');
  if (node?.reached !== true) return decideMissingNode(definition, node);
  const naming = plannedNamesOf(definition, planning);
  const blockers = (target: string) => [
    ...missingDependencies(definition, planning),
    ...takenPorts(definition, target, node, planning),
    ...missingPaths(definition, node, planning),
    ...blockedFiles(definition, planning),
    ...halfRestoredBlockers(definition, planning),
    ...imageBlockers(definition, planning),
  ];
  const existing = planning.findLive('container', name, node.name);
  const keptStopped = keptStoppedReason(definition, planning);
  const create = (target: string): Decision => {
    if (keptStopped !== undefined) {
      const decision = createUnlessBlocked(blockers(target), planning, keptStopped);
      return decision.action === 'create' ? { ...decision, code: KEPT_STOPPED } : decision;
    }
    const writer = secondWriterReason(definition, target, naming, planning);
    const isNew = existing === undefined && target === name;
    const held = writer ?? (isNew ? unrestoredDataReason(definition, planning) : undefined);
    const notes = [imageNote(definition, planning), held ?? idleNote(definition, planning)];
    const note = notes.filter(Boolean).join(' ') || undefined;
    const decision = createUnlessBlocked(blockers(target), planning, note);
    if (held === undefined || decision.action !== 'create') return decision;
    return { ...decision, code: writer === undefined ? DATA_NOT_RESTORED : SECOND_WRITER };
  };
  const lacksHostname =
    existing !== undefined && needsSavedHostname(definition, existing, planning);
  // The name belongs to the data, so it comes back with it, unless that would also undo other settings.
  const followsData =
    lacksHostname && containerDifferences(definition, existing, planning).length === 0;
  const decision = decideByRules(definition, planning, {
    findLive: existing,
    differences: (live, isRenamed) => [
      ...new Set([
        ...containerDifferences(definition, live, planning),
        ...recreatedDependencies(definition, planning),
        ...(lacksHostname && !isRenamed ? [HOSTNAME] : []),
      ]),
    ],
    isReplacedByDefault: () => followsData,
    create,
    refusal(live) {
      const reason = `The container ${name} was started with --rm: stop it first, and its engine removes it.`;
      return isTransient(live.value) ? cannotRestore(BLOCKER_CODES.nameTaken, reason) : undefined;
    },
    replacing: ({ reason }) => ({
      reason: reason ? `${REPLACE_REASON} ${reason}` : REPLACE_REASON,
    }),
  });
  if (followsData && decision.action === 'update') {
    const chosen = planning.choices.except?.includes(definition.id) !== true;
    return {
      ...decision,
      chosen,
      reason: `Its data needs the host name from the backup. ${decision.reason ?? ''}`,
    };
  }
  const isStopped =
    decision.action === 'leave' &&
    decision.target === undefined &&
    keepsRunning(definition) &&
    !isContainerRunning(existing?.value);
  if (!isStopped) return decision;
  if (keptStopped !== undefined) return { ...decision, code: KEPT_STOPPED, reason: keptStopped };
  if (conflictPolicyOf(planning.choices, definition.id) !== 'replace') {
    return { ...decision, reason: 'It is stopped. To start it, restore with "replace".' };
  }
  const writer = secondWriterReason(definition, name, naming, planning);
  if (writer !== undefined) return { ...decision, code: SECOND_WRITER, reason: writer };
  const obstacles = [
    ...halfRestoredBlockers(definition, planning),
    ...takenPorts(definition, name, node, planning),
    ...blockedFiles(definition, planning),
  ];
  const start = createUnlessBlocked(obstacles, planning);
  if (start.action === 'cannot') return start;
  return { action: 'update', differences: [RUNNING], reason: 'It is stopped, and is started.' };
}

/** Says why a container is not started, if the user keeps it stopped, or one that it needs. */
function keptStoppedReason(container: Definition, planning: Planning): string | undefined {
  const { choices, source } = planning;
  if (isKeptStopped(container, choices)) return 'It is kept stopped.';
  const needed = requiredContainers(
    container,
    source.definitions.filter(keepsRunning),
    source.names.container ?? new Map<string, string>(),
  ).find(({ id }) => planning.changeOf(id)?.code === KEPT_STOPPED);
  return needed && `It is not started, because it needs ${needed.name}.`;
}

/** Says why a container does not run after the restore. */
function idleNote(container: Definition, { source, choices }: Planning): string | undefined {
  if (keepsRunning(container)) return undefined;
  if (isContainerRunning(container.value)) return 'It is from "compose run", so it is not started.';
  if (!isAwaitedBy(container, source.definitions.filter(keepsRunning)))
    return 'It was stopped, so it is not started.';
  return runsAgain(container, { source, choices })
    ? 'It had completed. It runs again before a container that waits for that is started.'
    : 'It had completed, so it does not run again.';
}

/** Lists the volumes and containers that get a new identity, which an existing container can't follow. */
function recreatedDependencies({ node, value }: Definition, planning: Planning): string[] {
  const names = planning.source.names.container ?? new Map<string, string>();
  const ids = [
    ...containerVolumes(value).map((name) => definitionId('volume', name, node)),
    ...referencedContainers(value, names).map((name) => definitionId('container', name, node)),
  ];
  return ids.filter((id) => {
    const change = planning.changeOf(id);
    return (
      change !== undefined && (recreatesVolume(change) || displacesContainer(change, planning))
    );
  });
}

function containerDifferences(
  definition: Definition,
  live: Definition,
  planning: Planning,
): string[] {
  const names = planning.source.names.container ?? new Map<string, string>();
  const comparable = withImageOf(definition, live, planning);
  const body = portableContainerBody(comparable, names, plannedNamesOf(definition, planning));
  const expected: PortableDefinition = {
    kind: 'container',
    name: live.name,
    body: { ...body, Name: live.name },
  };
  const paths = differencesOf(expected, portable(live, planning.target.names));
  return runsOtherImage(definition, live, planning) ? [...new Set(['Image', ...paths])] : paths;
}

function missingDependencies(definition: Definition, planning: Planning): ObjectBlocker[] {
  const { node, value } = definition;
  const isAvailable = (kind: 'network' | 'volume' | 'container') => (name: string) =>
    planning.targetNameOf(kind, name, node) !== undefined ||
    planning.targetNameOf(kind, name) !== undefined;
  const missing = [
    ...containerNetworks(value)
      .filter((name) => !isAvailable('network')(name))
      .map((name) => `the network ${name}`),
    ...referencedContainers(value, planning.source.names.container ?? new Map<string, string>())
      .filter((name) => !isAvailable('container')(name))
      .map((name) => `the container ${name}`),
  ];
  const volumes = containerVolumes(value).filter(
    (name) =>
      !isAvailable('volume')(name) &&
      planning.source.definitions.some((one) => one.kind === 'volume' && one.name === name),
  );
  const found: ObjectBlocker[] = [];
  if (missing.length > 0) {
    const reason = `It needs ${shortListText(missing)}, which ${missing.length === 1 ? 'does' : 'do'} not exist and ${missing.length === 1 ? 'is' : 'are'} not restored.`;
    found.push({ code: BLOCKER_CODES.dependencyMissing, reason });
  }
  if (volumes.length > 0) {
    const reason = `It mounts ${shortListText(volumes)}, not restored: the engine would create an empty volume.`;
    found.push({ code: BLOCKER_CODES.volumeMissing, acceptable: true, reason });
  }
  return found;
}

/** Finds ports that are already published on the same machine. */
function takenPorts(
  container: Definition,
  target: string,
  node: TargetNode,
  planning: Planning,
): ObjectBlocker[] {
  if (!keepsRunning(container) || isKeptStopped(container, planning.choices)) return [];
  const ports = publishedPorts(container.value);
  const found = planning.target.definitions.flatMap((live) => {
    if (live.kind !== 'container' || live.node !== node.name || live.name === target) return [];
    if (makesWay(live, planning)) return [];
    return publishedPorts(live.value)
      .filter((taken) => ports.some((port) => portsCollide(port, taken)))
      .map(
        ({ port, protocol }) =>
          `Port ${port}/${protocol} is published by the container ${live.name} already.`,
      );
  });
  return found.length === 0 ? [] : [{ code: BLOCKER_CODES.portTaken, reason: found.join(' ') }];
}

/** Finds bind mount sources that are missing on the machine. */
function missingPaths(
  definition: Definition,
  node: TargetNode,
  planning: Planning,
): ObjectBlocker[] {
  const paths = bindMounts([definition])
    .map(({ source }) => source)
    .filter(
      (path) =>
        planning.facts.paths?.get(nodePathKey(node.name, path)) === 'missing' &&
        // Restored files are written before the container is created.
        !isInRestoredFolder(normalizedPath(path), definition, planning) &&
        planning.targetNameOf('config', mountedFileName(path), definition.node) === undefined &&
        planning.targetNameOf('secret', mountedFileName(path), definition.node) === undefined,
    );
  if (paths.length === 0) return [];
  const reason = `It mounts ${shortListText(paths)}, not found on ${node.name}: the engine would create an empty folder.`;
  return [{ code: BLOCKER_CODES.pathMissing, acceptable: true, reason }];
}

/** Whether a container, network or volume belongs to a Compose project instead of a swarm stack. */
export function isInComposeProject({ value }: Pick<Definition, 'value'>): boolean {
  const labels = objectAt(value, 'Labels');
  return (containerLabels(value)[PROJECT_LABEL] ?? labels[PROJECT_LABEL]) !== undefined;
}
