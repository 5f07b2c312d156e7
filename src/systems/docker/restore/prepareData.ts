import type { RawName } from '../../../core/util/fileName';
import { hasCode, rewordError } from '../../../core/errors';
import { stoppedNames } from '../../../core/model/changeGuards';
import type { PlannedChange } from '../../../core/model/plan';
import type { RunContext } from '../../../core/ports';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { mapConcurrently } from '../../../core/util/concurrent';
import { excludedIn, sharesOf, streamsOf } from '../archive/layout';
import { PARALLEL_REQUESTS } from '../helperContainers/pathContainers';
import type { RunHelpers } from '../helperContainers/runHelpers';
import type { DockerConnections } from '../cluster/connections';
import { listContents } from '../data/incremental/restore/listContents';
import { NodeRestic } from '../data/incremental/restore/nodeRestic';
import { folderPlace, type ResticPlace } from '../data/incremental/restore/resticPlace';
import { savedFolderOf } from '../changes/savedFolder';
import { type ListedEntry, storeKey } from '../cluster/preparation';
import { readTarget, type LiveTarget } from '../changes/target';
import { targetNodeFor } from '../changes/targetNode';
import type { NodeEngine } from '../cluster/engines';
import { isLocalFolder } from '../inventory/volumes';
import { TargetFolders } from './folders/targetFolders';
import { tryWriting } from './volumes/tryWriting';
import { keepsVolume } from './apply/targetVolume';
import { prepareDeltas } from './delta/prepareDeltas';
import type { ResolvedRequest } from './request';
import { Lanes, type LaneStep } from './lanes';
import { withShareNodes } from '../changes/shares';
import { BLOCKER_CODES, type RestoreSource } from '../changes/model';

type Request = ResolvedRequest & { changes: readonly PlannedChange[] };

/** As `OpenedRestore.verifyData`. It also fills the `Preparation`. Single files are left out, because each plan reads them. */
export async function prepareData(
  swarm: DockerConnections,
  request: Request,
  context: RunContext,
): Promise<void> {
  const changes = request.changes.filter(isActiveChange);
  swarm.preparation.comparisons.clear();
  await noteKeptPaths(swarm, { ...request, changes }, context);
  // On a new machine nothing can be lost, and reading twice would make the outage longer.
  if (changes.every(onlyAdds)) return;
  if (request.content.incremental === undefined && !changes.some(isPlace)) return;
  const helpers = swarm.helpersFor('plan', context.log);
  try {
    await readNeeded(swarm, helpers, { ...request, changes }, context);
  } catch (error) {
    if (!hasCode(error, /^(restic|snapshot)\./)) throw error;
    throw rewordError(error, ({ message }) => ({ message: `${message} Nothing was changed.` }));
  }
}

/** The safety backup need not have what stays. Of a volume that is not noted, it has all files. */
async function noteKeptPaths(swarm: DockerConnections, request: Request, context: RunContext) {
  const { keptPaths } = swarm.preparation;
  const { choices, changes } = request;
  keptPaths.clear();
  const volumes = changes.filter(keepsVolume).flatMap(({ id, name, target = name }) => {
    const { manifest, contents } = request.source;
    const excluded = excludedIn(manifest, contents.get(id)?.folder);
    return excluded ? { id, volume: target, excluded } : [];
  });
  if (volumes.length === 0) return;
  const { target, engines } = await readTarget(
    await swarm.reach(context.signal, context.log),
    context,
  );
  const source = withShareNodes({ source: request.source, target, choices });
  for (const { id, volume, excluded } of volumes) {
    const { node = '' } = source.definitions.find((saved) => saved.id === id) ?? {};
    const on = engines.get(targetNodeFor(node, { source, target, choices })?.name ?? '');
    if (on !== undefined) keptPaths.set(storeKey(on.engine, { volume }), excluded);
  }
}

const isPlace = ({ kind }: PlannedChange) => kind === 'volume' || kind === 'folder';

function onlyAdds(change: PlannedChange): boolean {
  const { action, destructive } = change;
  return (
    (action === 'create' || isPlace(change)) &&
    destructive !== true &&
    stoppedNames(change).length === 0
  );
}

/** Lists the volumes that can stay mounted for the whole restore. A folder or a share may be exchanged meanwhile. */
function refilledVolumes(changes: readonly PlannedChange[], source: RestoreSource) {
  return changes.filter(keepsVolume).flatMap(({ id, name, target = name }) => {
    const folder = source.contents.get(id)?.folder;
    const definition = source.definitions.find((one) => one.id === id);
    if (folder === undefined || definition?.kind !== 'volume' || !isLocalFolder(definition))
      return [];
    return { volume: target, folder, node: definition.node };
  });
}

async function existingFolder(
  targets: TargetFolders,
  id: string,
): Promise<ResticPlace | undefined> {
  if (!targets.has(id)) return undefined;
  const target = await targets.find(id);
  const { status } = target;
  return status.state === 'exists' && status.type === 'folder' ? folderPlace(target) : undefined;
}

async function readNeeded(
  swarm: DockerConnections,
  helpers: RunHelpers,
  request: Request,
  context: RunContext,
) {
  const { backup, choices } = request;
  let { source } = request;
  const lanes = new Lanes(context);
  const restic = new NodeRestic(swarm, helpers, backup.inRepositories, lanes.context);
  let live: LiveTarget | undefined;
  const readLive = async () =>
    (live ??= await readTarget(await swarm.reach(context.signal, context.log), context));
  if (sharesOf(source.manifest).length > 0)
    source = withShareNodes({ source, target: (await readLive()).target, choices });
  const engineFor = async (node: string) => {
    const { target, engines } = await readLive();
    return engines.get(targetNodeFor(node, { source, target, choices })?.name ?? '');
  };
  let targets: TargetFolders | undefined;
  const replacedFolder = async ({ id, destructive, code }: PlannedChange) => {
    // The engine writes all files of a folder that stays in use.
    const isInUse = code === BLOCKER_CODES.volumeInUse;
    if (destructive !== true || isInUse || live === undefined) return undefined;
    const from = { swarm, helpers, signal: context.signal };
    targets ??= new TargetFolders({ source, choices: request.choices }, live, from);
    // The plan that follows reports why a folder can't be used.
    return existingFolder(targets, id).catch(() => undefined);
  };
  const uploadsTo = new Set<NodeEngine>();
  const asTar = new Set<string>();
  const listings = new Map<string, Map<RawName, ListedEntry>>();
  for (const dump of streamsOf(source.manifest)) {
    const isNeeded = ({ id }: PlannedChange) =>
      `${id}/`.startsWith(`${dump.id}/`) ||
      source.contents.get(id)?.loads?.some((one) => one === dump);
    if (request.changes.some(isNeeded))
      await backup.inRepositories.get(dump.folder)?.assertReadable();
  }
  const refilled = refilledVolumes(request.changes, source);
  const steps: LaneStep[] = [];
  for (const change of request.changes) {
    const { id, destructive } = change;
    const folder = source.contents.get(id)?.folder;
    const definition = source.definitions.find((one) => one.id === id);
    if (folder === undefined || definition === undefined) continue;
    const stored = backup.inRepositories.get(folder)?.stored;
    const on = await engineFor(definition.node ?? '');
    const volumes = refilled.filter(({ node }) => node === definition.node);
    const work = async () => {
      if (on && (await restic.prepare(on, folder, volumes, () => replacedFolder(change)))) return;
      if (on && destructive === true) uploadsTo.add(on);
      const keepsPaths =
        savedFolderOf(definition, source)?.folder.Type === 'folder' ||
        excludedIn(source.manifest, folder) !== undefined;
      if (destructive === true && keepsPaths) listings.set(folder, new Map());
      if (stored || listings.has(folder)) asTar.add(folder);
    };
    // A node's first content tries the route for the others, and its helper serves one at a time.
    steps.push({ stored, lane: on?.node, work });
  }
  await lanes.run(steps);
  await mapConcurrently(uploadsTo, PARALLEL_REQUESTS, async ({ engine }) =>
    tryWriting(await helpers.on(engine), context.signal),
  );
  await prepareDeltas(swarm, request, engineFor);
  if (listings.size > 0) context.progress({ phase: 'Listing the files in the backup' });
  await listContents(backup, source.contents.values(), asTar, (folder, name, entry) =>
    listings.get(folder)?.set(name, entry),
  );
  for (const [folder, listing] of listings) swarm.preparation.listings.set(folder, listing);
}
