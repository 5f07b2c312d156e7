import type { BackupScope } from '../../../core/model/model';
import type { PlannedChange } from '../../../core/model/plan';
import type { ItemisedPlan, RunContext } from '../../../core/ports';
import { isActiveChange, selectorOfId } from '../../../core/model/restoreChoices';
import { awaitAll } from '../../../core/util/concurrent';
import type { RunHelpers } from '../helperContainers/runHelpers';
import { advertisableAddresses } from '../cluster/nodes';
import type { DockerConnections } from '../cluster/connections';
import { checkBindSources } from '../compose/containers/bindSources';
import { compareMountedFiles } from '../compose/files/compareFiles';
import { isMountedFileId } from '../objects/mountedFiles';
import { secretFilesOf } from '../compose/files/secretPaths';
import { definitionId } from '../archive/layout';
import { localChanges } from '../compose/projects/stops';
import { plannedData, savedIdOf } from './places/plannedData';
import { compareFolders } from './folders/compareFolders';
import { projectsWithoutParent } from './folders/missingParents';
import { moveBlockers, moveNotices, takeoverWarnings } from './folders/moveFolders';
import { TargetFolders } from './folders/targetFolders';
import { serviceImage } from '../swarm/restore/decideService';
import { restorePlanNotices } from './plan/notices';
import { readerNotices } from './plan/readers';
import { lostAttributeLines } from './volumes/lostAttributes';
import { lostTimeNotices } from './volumes/lostTimes';
import { splitDataNotices } from '../swarm/restore/splitData';
import { keptServiceNotices } from '../swarm/restore/placement';
import { lostVolumes } from '../swarm/restore/lostData';
import {
  acceptsBlocker,
  BLOCKER_CODES,
  type TargetFacts,
  type PlanInput,
  type RestoreSource,
} from '../changes/model';
import { nameUnnamedVolumes, servicesToName } from './volumes/nameVolumes';
import { draftObjects, emptyPlanning, planObjects } from './plan/planner';
import { readTarget, type LiveTarget, ownPortsOf } from '../changes/target';
import { unnamedVolumesByService } from '../changes/unnamed';
import { VolumeRecords, compareVolumes } from './volumes/volumeState';
import { findImages } from '../changes/images/findImages';
import { locateBuilds } from '../changes/images/locateBuilds';
import { nodesToLoad } from '../changes/images/nodesToLoad';
import { findTroubles } from '../swarm/restore/matchingServices';
import { notWorkingNotices } from './places/notWorkingNotices';
import { locateImages } from '../changes/images/locateImage';
import { withRefusedDevices } from './plan/neededData';
import { NodeRestic } from '../data/incremental/restore/nodeRestic';
import { SparseWriters } from '../data/sparse/sparseWriters';
import { Disks } from './space/disks';
import { measurePlaces } from './space/placeSpace';
import { changesOnlyState } from '../compose/projects/changeKinds';
import { projectNotices } from '../compose/projects/notices';
import { withProjectNeeds } from '../compose/projects/selection';
import { targetNodeFor } from '../changes/targetNode';
import { addLoadedBytes, loadNotices } from '../changes/loads';
import { withShareNodes } from '../changes/shares';
import { withTargetStorage } from './places/targetStorage';
import type { ResolvedRequest } from './request';
import { finishedNotices, keptStoppedNotices } from './plan/idleNotices';
import { compareSecrets } from './plan/changedSecrets';

/**
 * Plans the restore of whole objects. It changes nothing, except for temporary containers that look at volumes and
 * folders, and their images.
 */
export async function planSelection(
  swarm: DockerConnections,
  request: ResolvedRequest,
  context: RunContext,
): Promise<ItemisedPlan> {
  const { saved, source } = request;
  context.progress({ phase: 'Reading the cluster' });
  const reached = await swarm.reachAgain(context.signal, context.log);
  const live = await readTarget(reached, context);
  const helpers = swarm.helpersFor('plan', context.log);
  const choices = withProjectNeeds(request.choices, source);
  const ownPorts = await ownPortsOf(swarm, reached);
  const reachable = withShareNodes({ source, target: live.target, choices });
  const { changes, input, cachedReads, data, spaceLines, withoutParent } = await buildPlan(
    swarm,
    await withTargetStorage({ source: reachable, choices }, live, helpers, context),
    live,
    { ...request, choices, ownPorts },
    helpers,
    context,
  );
  const written = changes.filter(isActiveChange).map(({ id }) => {
    const node = targetNodeFor(id.split('/')[1] ?? '', input)?.name;
    const on = reached.all.find((engine) => engine.node === node);
    return { id, content: source.contents.get(id), on };
  });
  const items = [
    ...takeoverWarnings(saved, input, changes),
    ...spaceLines,
    ...loadNotices(changes, input),
    ...restorePlanNotices(input, changes, await advertisableAddresses(reached, context)),
    ...projectNotices(changes, emptyPlanning(input)),
    ...finishedNotices(changes, emptyPlanning(input)),
    ...keptStoppedNotices(changes, emptyPlanning(input)),
    ...splitDataNotices(changes, emptyPlanning(input)),
    ...keptServiceNotices(changes, emptyPlanning(input)),
    ...(await notWorkingNotices(swarm, { changes, data, facts: input.facts }, context)),
    ...readerNotices(changes, input),
    ...lostTimeNotices(changes, source.contents),
    ...lostAttributeLines(written, choices),
    ...moveBlockers(saved, request.choices),
    ...moveNotices(saved, choices, changes, withoutParent),
  ];
  return { items, changes, data, safety: safetyBackupScope(changes, input), cachedReads };
}

/** Plans in two steps, so that only images and volumes that affect the plan are inspected. */
async function buildPlan(
  swarm: DockerConnections,
  source: RestoreSource,
  live: LiveTarget,
  {
    choices,
    payloads,
    backup,
    content,
    cachedReads: previousReads = {},
    safetyBackup,
    ownPorts,
  }: ResolvedRequest & Required<Pick<TargetFacts, 'ownPorts'>>,
  helpers: RunHelpers,
  context: RunContext,
) {
  let input: PlanInput = {
    source,
    target: live.target,
    facts: { images: new Map(), contents: new Map() },
    choices,
    payloads,
  };
  const first = withNamedVolumes(input, assumeUnnamedVolumesUnchanged(input));
  const records = new VolumeRecords(swarm.state);
  const restic = new NodeRestic(swarm, helpers, backup.inRepositories, context);
  const comparison = {
    restic,
    source,
    backup,
    live,
    choices,
    records,
    helpers,
    cachedReads: previousReads,
  };
  const unread = draftObjects(first);
  const { states: contents, ...volumes } = await compareVolumes(unread, comparison, context);
  const targets = new TargetFolders(input, live, { swarm, helpers, signal: context.signal });
  const { folders, ...paths } = await compareFolders(unread, { ...comparison, targets }, context);
  const cachedReads = { ...volumes.cachedReads, ...paths.cachedReads };
  const secrets = swarm.connection.secretValues
    ? await compareSecrets(unread, input, live, context)
    : new Map<string, never>();
  const builds = await locateBuilds(unread, source, live, context.signal);
  input = { ...input, facts: { ...input.facts, folders, secrets, builds } };
  input = withNamedVolumes(input, contents);
  const second = draftObjects({ ...input, facts: { ...input.facts, contents } });
  const definitions = new Map(source.definitions.map((one) => [one.id, one]));
  const troubles = await findTroubles(second, input.source, live, context);
  const needingImages = second.filter(
    (change) => isActiveChange(change) || troubles.get(change.id)?.rejection !== undefined,
  );
  const images = needingImages.flatMap(({ id, kind }) => {
    const definition = definitions.get(id);
    if (definition === undefined) return [];
    return (kind === 'service' ? serviceImage(definition, input) : undefined) ?? [];
  });
  const stored = new Set(source.manifest.images?.flatMap(({ name, id }) => (id ? [] : name)));
  const [found, containerImages, bindSources, files] = await awaitAll([
    findImages(images, live.reached, context),
    locateContainerImages(second, input, live, context),
    checkBindSources(second, input, live, helpers, context),
    compareMountedFiles(input, { connections: swarm, live, helpers, safetyBackup }, context),
  ]);
  const loaded = images.filter((name) => found.get(name) === 'missing' && stored.has(name));
  const imageLoads = new Map<string, string[]>();
  for (const name of new Set(images.filter((image) => stored.has(image)))) {
    const nodes = await nodesToLoad(name, live, context.signal);
    if (nodes.size > 0) imageLoads.set(name, [...nodes.keys()]);
  }
  const facts = {
    images: new Map([...found, ...loaded.map((name) => [name, 'stored'] as const)]),
    imageLoads,
    builds,
    troubles,
    secrets,
    containerImages,
    contents,
    folders,
    ownPorts,
    paths: bindSources,
    files,
  };
  const finalInput = {
    ...input,
    source: await withRefusedDevices(input.source, second, backup),
    facts,
  };
  const changes = planObjects(finalInput);
  const planning = emptyPlanning(finalInput);
  const data = plannedData(changes, planning, live);
  const sparse = new SparseWriters(swarm, restic, context);
  const blockers = await measurePlaces(data.places, localChanges(changes, planning), {
    ...comparison,
    source: finalInput.source,
    files: content.counts['File'] ?? Infinity,
    targets,
    sparse,
    disks: new Disks(swarm, restic, context.signal),
    signal: context.signal,
  });
  addLoadedBytes(data.places, finalInput.source);
  const spaceLines = [...blockers, ...sparse.lines];
  const withoutParent = await projectsWithoutParent(changes, input, live, helpers, context.signal);
  return { changes, input: finalInput, cachedReads, data, spaceLines, withoutParent };
}

/** Looks for the images of the containers that may be created. */
function locateContainerImages(
  changes: readonly PlannedChange[],
  input: PlanInput,
  { engines }: LiveTarget,
  context: RunContext,
) {
  // If another image is accepted, an existing container differs only while its recorded image can be had.
  const mayDiffer = acceptsBlocker(input.choices, BLOCKER_CODES.imageMissing);
  const ids = new Set(
    changes.flatMap((one) => (isActiveChange(one) || (mayDiffer && one.chosen) ? one.id : [])),
  );
  const containers = input.source.definitions.filter(
    ({ id, kind }) => kind === 'container' && ids.has(id),
  );
  const engineOf = ({ node = '' }) => engines.get(targetNodeFor(node, input)?.name ?? '');
  return locateImages(containers, engineOf, input, context);
}

/** Returns the input with names for the unnamed volumes that need one, given these content states. */
function withNamedVolumes(input: PlanInput, contents: TargetFacts['contents']): PlanInput {
  if (unnamedVolumesByService(input.source).size === 0) return input;
  const changes = draftObjects({ ...input, facts: { ...input.facts, contents } });
  return { ...input, source: nameUnnamedVolumes(input, servicesToName(input, changes)) };
}

/** Unnamed volumes that still exist count as unchanged until they have been compared. */
function assumeUnnamedVolumesUnchanged({ source, target }: PlanInput): TargetFacts['contents'] {
  const ids = [...unnamedVolumesByService(source).values()].flat().map(({ id }) => id);
  return new Map(
    ids.flatMap((id) => (target.definitions.some((one) => one.id === id) ? [[id, 'same']] : [])),
  );
}

/**
 * Returns the scope of the safety backup: everything that the restore changes. Definitions are small, and always
 * included.
 */
export function safetyBackupScope(
  changes: readonly PlannedChange[],
  input: PlanInput,
): BackupScope {
  const planning = emptyPlanning(input);
  const ofData = ({ id, kind }: PlannedChange) =>
    kind === 'volume' || kind === 'folder' || isMountedFileId(id);
  const saved = [
    ...localChanges(changes.filter(ofData), planning).flatMap(
      (one) => savedIdOf(one, planning) ?? [],
    ),
    ...lostVolumes(changes, input.target).map(({ node, name }) =>
      definitionId('volume', name, node),
    ),
  ].map(selectorOfId);
  if (saved.length === 0) return { parts: ['definitions'] };
  const objects = changes
    .filter((change) => isActiveChange(change) && change.action !== 'create')
    .filter((change) => !ofData(change) && !changesOnlyState(change))
    .map(({ kind, name, target }) => ({ kind, name: target ?? name }));
  const has = (wanted: string) => saved.some(({ kind }) => kind === wanted);
  return {
    parts: has('volume') || has('folder') ? ['definitions', 'volumes'] : ['definitions'],
    only: [...saved, ...objects],
    ...(has('folder') && { secretFiles: secretFilesOf(input) }),
  };
}
