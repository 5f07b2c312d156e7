import { perCaller } from '../../../../core/advice';
import { coreErrors, isCancellation, toErrorInfo, messageOf } from '../../../../core/errors';
import type { ChangeResult, ItemSelector } from '../../../../core/model/model';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import type { PlanLine } from '../../../../core/model/plan';
import { info } from '../../../../core/model/planLines';
import type { ItemisedPlan, ItemisedRequest, RunContext, PlaceWrite } from '../../../../core/ports';
import { isActiveChange, selectorOfId } from '../../../../core/model/restoreChoices';
import { databaseFolderLines } from '../../../../core/operations/replace/relatedFiles';
import { type RawName, type ShownPath, shownToRaw } from '../../../../core/util/fileName';
import { defined } from '../../../../core/util/defined';
import { truncatedListText } from '../../../../text/figures';
import { cancelledAfter } from '../../../shared/objects/outcomes';
import { loggedFileLines } from '../../changes/loads';
import { swarmErrors } from '../../errors';
import { RunHelpers } from '../../helperContainers/runHelpers';
import type { KeptSelections } from '../../data/keptSelections';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import { lostKeysLines } from '../../changes/keysInMemory';
import type { DockerConnections } from '../../cluster/connections';
import { secretFilesOf } from '../../compose/files/secretPaths';
import {
  lookAtNewFiles,
  planFilesPlace,
  replacesFiles,
  stoppedForFilesLines,
  stopsUsers,
} from './filesPlace';
import { placeIdOf } from '../../changes/placeIds';
import { runningUsers } from '../places/runningUsers';
import { usersToHold } from '../places/plannedData';
import { NodeRestic } from '../../data/incremental/restore/nodeRestic';
import { guardFiles } from './guardFiles';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import { TargetFolders } from '../folders/targetFolders';
import { decideFiles, policiesOf } from './decideFiles';
import type { ApplyRequest } from '../request';
import { deleteEntries } from '../../data/folders/write/deleteEntries';
import { withRelatedFiles } from './filesTogether';
import { Disks } from '../space/disks';
import { SparseWriters } from '../../data/sparse/sparseWriters';
import { measureFiles } from './filesSpace';
import { PlaceWriter } from '../contents/placeWriter';
import { leftOutAttributes, lostAttributeLines } from '../volumes/lostAttributes';
import { ChosenEntries } from './chosenEntries';
import { VolumeFiles } from './liveFiles';
import type { RestoreSource, TargetFacts } from '../../changes/model';
import { emptyPlanning } from '../plan/planner';
import { inactiveResult } from '../apply/results';
import { fileId, FileSelection, readSavedFiles } from './savedFiles';
import { decideDeletions, lackingPaths } from './fromSafetyBackup';
import { withOwnSafetyFiles, type ComparedPlace } from './safetyFiles';
import { walkChosenFiles, type FileHandlers } from './walkChosenFiles';
import { readTarget, ownPortsOf } from '../../changes/target';
import { targetNodeFor } from '../../changes/targetNode';
import { windowsPath } from '../../desktop/folderNames';
import { withShareNodes } from '../../changes/shares';
import { withTargetStorage } from '../places/targetStorage';
import { excludedIn } from '../../archive/layout';
import { volumeRoot } from '../contents/root';

type Request = Pick<ItemisedRequest, 'choices'>;

/** Whether the selection is of files inside volumes or mounted folders, whose paths extend their IDs. */
export function selectsVolumeFiles(
  only: readonly ItemSelector[] | undefined,
  source: RestoreSource,
): boolean {
  const isFile = ({ kind, name }: ItemSelector) =>
    !source.contents.has(`${kind}/${name}`) && contentIdOf(`${kind}/${name}`, source) !== '';
  if (only?.some(isFile) !== true) return false;
  const whole = only.filter((one) => !isFile(one)).map(({ kind, name }) => `${kind}/${name}`);
  if (whole.length === 0) return true;
  throw swarmErrors.unknownItem({
    message: 'Files of volumes and whole objects can’t be restored together.',
    next: `Restore ${truncatedListText(whole)} separately.`,
  });
}

/** Plans the restore of single files and folders by comparing each with the existing one. */
export async function planFiles(
  swarm: DockerConnections,
  source: RestoreSource,
  { choices, backup, kept }: Request & { backup: SavedBackup; kept: KeptSelections },
  context: RunContext,
): Promise<Omit<ItemisedPlan, 'changes'> & { changes: EngineFileChange[] }> {
  context.progress({ phase: 'Looking for the files in the backup' });
  const volumes = await openVolumes(swarm, source, { choices, kind: 'plan' }, context);
  const changes: EngineFileChange[] = [];
  const items: PlanLine[] = [];
  const planned: ComparedPlace[] = [];
  try {
    const chosenFiles = await readSavedFiles(backup, source.contents.keys(), choices.only, kept);
    for (const [id, saved] of chosenFiles) {
      const selection = new FileSelection(id, choices.only);
      const lacking = lackingPaths(source, { id, selection, saved });
      if (saved.files.size + lacking.length === 0) continue;
      context.progress({ phase: `Comparing the files of ${id}` });
      try {
        const { files, target, definition, on, store } = await volumes.open(id);
        const live = await files.readCurrent(saved, selection.rawPaths, lacking);
        const deletions = decideDeletions({ definition, lacking, live, target }, volumes.planning);
        const excluded = excludedIn(source.manifest, source.contents.get(id)?.folder);
        const guarded = target ?? (excluded && volumeRoot(on, definition.name, excluded));
        const guard = (some: EngineFileChange[]) =>
          guarded ? guardFiles(some, { id, target: guarded, saved, live, deletions }) : some;
        const decided = [...guard(decideFiles(id, saved, live, choices)), ...deletions];
        const together = withRelatedFiles(decided, { id, saved, live, choices, target });
        const own = planFilesPlace(together, definition, selection, volumes.planning);
        const exists = (path: ShownPath) => files.exists(shownToRaw(path)).catch(() => false);
        if (own.place) {
          items.push(
            ...lostAttributeLines([{ id, content: source.contents.get(id), on }], choices),
          );
          items.push(...loggedFileLines(id, [...selection.paths.keys()], source));
          // A folder keeps its newer files, so it is not replaced as a whole.
          const written = own.changes
            .filter((change) => isActiveChange(change) && !change.id.endsWith('/'))
            .map((change) => change.id.slice(id.length + 1));
          // Going back puts the files together again.
          if (source.manifest.files === undefined)
            items.push(...(await databaseFolderLines(id, written, choices, exists)));
          const folder = source.contents.get(id)?.folder ?? '';
          const chosen = { id, folder, on, store, saved, live };
          own.place.space = await measureFiles(own, chosen, volumes);
        }
        planned.push({ ...own, contentId: id, saved, live });
        for (const change of own.changes) changes.push(change);
        if (target !== undefined)
          items.push(
            info(
              'swarm.folders',
              `Files are restored to ${windowsPath(target.realPath)} on ${target.machine.node}`,
            ),
          );
      } catch (error) {
        if (context.signal.aborted || isCancellation(error)) throw error;
        const reason = toErrorInfo(error).message;
        for (const [path, { type }] of saved.files) {
          const file = fileId(id, path, type === 'directory');
          const chosen = choices.except?.includes(file) !== true;
          const [kind = ''] = id.split('/', 1);
          const common = { id: file, kind, name: file.slice(kind.length + 1), chosen };
          changes.push({ ...common, action: 'cannot', code: 'notReached', reason });
        }
      }
    }
  } finally {
    await volumes.close();
  }
  const { places, files, created } = withOwnSafetyFiles(
    planned,
    Boolean(swarm.connection.incremental),
  );
  const stops = planned.flatMap(({ stopping }) => stopping ?? []);
  const users = usersToHold(stops, volumes.planning, volumes.live);
  const only = places.flatMap(({ savedAs }) => savedAs ?? []).map(selectorOfId);
  const secrets = only.some(({ kind }) => kind === 'folder') && {
    secretFiles: volumes.secretFiles,
  };
  const replaces = changes.some(({ id }) => policiesOf(id)[0] === 'replace');
  return {
    changes: changes.map((change): EngineFileChange =>
      created.has(change) ? { ...change, revertedBy: 'restore' } : change,
    ),
    ...(files && { safetyName: { label: 'files' } }),
    conflictPolicies: replaces ? ['replace', 'skip'] : ['skip', 'replace'],
    items: [
      ...stoppedForFilesLines(planned),
      ...lostKeysLines(stops, volumes.live.target.definitions, choices),
      ...volumes.sparse.lines,
      info('swarm.rest', 'All other files stay as they are'),
      ...items,
    ],
    data: { places, users, records: volumes.live.target.records ?? [] },
    safety:
      only.length === 0
        ? { parts: ['definitions'] }
        : { parts: ['volumes'], only, ...secrets, ...defined({ files }) },
  };
}

/** Returns `volume/node1/data` for `volume/node1/data/etc/app.conf`. */
function contentIdOf(file: string, source: RestoreSource): string {
  const ids = [...source.contents.keys()].filter((id) => file.startsWith(`${id}/`));
  return ids.sort((a, b) => b.length - a.length)[0] ?? '';
}

/** Restores files while the backup is streamed, and reads them back to check the result. */
export async function applyFiles(
  swarm: DockerConnections,
  request: Omit<ApplyRequest, 'changes'> & { changes: readonly EngineFileChange[] },
  context: RunContext,
): Promise<ChangeResult[]> {
  const { choices, changes, source, replacement } = request;
  const results = new Map<string, ChangeResult>();
  let volumes: Awaited<ReturnType<typeof openVolumes>> | undefined;
  const writes = new Map<PlaceWrite, EngineFileChange[]>();
  let failure = 'It was not in the backup.';
  const changesIn = (id: string) =>
    changes.filter((change) => change.chosen && contentIdOf(change.id, source) === id);
  try {
    const handlers: FileHandlers = {
      async open() {
        volumes = await openVolumes(swarm, source, { choices, kind: 'restore' }, context);
        return new Map([...source.contents].filter(([id]) => changesIn(id).some(isActiveChange)));
      },
      async content(id, checked) {
        const volumeChanges = changesIn(id);
        if (volumes === undefined) return undefined;
        context.progress({ phase: `Restoring files of ${id}` });
        const report = (result: ChangeResult) => void results.set(result.id, result);
        try {
          const { files, definition, on, store, helpers } = await volumes.open(id);
          const active = volumeChanges.filter(isActiveChange);
          const place = placeIdOf(definition, undefined, volumes.planning);
          const { definitions } = volumes.live.target;
          const isStopped = stopsUsers(active, choices);
          const write = await replacement.begin(place, {
            look: () => lookAtNewFiles(files, id, active),
            runningUsers: async () =>
              isStopped ? runningUsers(on, place, { action: 'update' }, definitions) : [],
          });
          writes.set(write, active);
          const deleteFiles = replacesFiles(active)
            ? (paths: RawName[]) => deleteEntries(helpers, store, paths, context)
            : undefined;
          const task = { volume: id, changes: volumeChanges, choices, files, deleteFiles };
          const selection = new ChosenEntries(task, report);
          return new PlaceWriter({
            id,
            content: checked,
            helpers,
            store,
            selection,
            sparse: volumes.sparse.find(on, checked.folder),
            isLeftOut: leftOutAttributes(on, choices),
            signal: context.signal,
            onEnd: (error, isVerified) => selection.readBack(error, isVerified),
          });
        } catch (error) {
          if (context.signal.aborted || isCancellation(error)) throw error;
          const { message } = toErrorInfo(error);
          for (const change of volumeChanges.filter(isActiveChange)) {
            report({ id: change.id, result: 'failed', message });
          }
          return undefined;
        }
      },
    };
    await walkChosenFiles(request, handlers, context);
  } catch (error) {
    // If some files were already restored, the error is reported along with their results.
    if (context.signal.aborted || isCancellation(error)) throw cancelledAfter(results.values());
    if (results.size === 0) throw error;
    failure = toErrorInfo(error).message;
  } finally {
    await volumes?.close();
    for (const [write, active] of writes) {
      if (!active.every(({ id }) => results.get(id)?.result === 'done')) continue;
      await write.complete().catch((error: unknown) => {
        for (const { id } of active)
          results.set(id, { id, result: 'failed', message: messageOf(error) });
      });
    }
  }
  return changes
    .filter(({ chosen, action }) => chosen && action !== 'leave')
    .map((change) => {
      const { id } = change;
      const missing: ChangeResult = { id, result: 'notReached', message: failure };
      return results.get(id) ?? (isActiveChange(change) ? missing : inactiveResult(change));
    });
}

function assertIsFolder({ status, path, folder }: TargetFolder): void {
  if (status.state === 'unknown') throw status.error;
  if (status.state === 'exists' && status.type === 'folder' && folder.Type === 'folder') return;
  throw swarmErrors.unknownItem({
    message: `The folder ${path} does not exist. Create it, or restore the whole folder.`,
  });
}

/** Gives access to the files of volumes and mounted folders, through one helper container for each. */
async function openVolumes(
  swarm: DockerConnections,
  saved: RestoreSource,
  { choices, kind }: Pick<Request, 'choices'> & { kind: 'plan' | 'restore' },
  context: RunContext,
) {
  const live = await readTarget(await swarm.reach(context.signal, context.log), context);
  const helpers = new RunHelpers(swarm.journals, kind, context.log);
  const { signal } = context;
  const reachable = withShareNodes({ source: saved, target: live.target, choices });
  // Only a plan decides who is stopped.
  const source =
    kind === 'plan'
      ? await withTargetStorage({ source: reachable, choices }, live, helpers, context)
      : reachable;
  const targets = new TargetFolders({ source, choices }, live, { swarm, helpers, signal });
  const restic = new NodeRestic(swarm, helpers, new Map(), context);
  const facts: TargetFacts = {
    images: new Map(),
    contents: new Map(),
    ownPorts: await ownPortsOf(swarm, live.reached),
  };
  const locate = (volume: string) => {
    const definition = source.definitions.find(({ id }) => id === volume);
    const node = targetNodeFor(definition?.node ?? '', { source, target: live.target, choices });
    return { definition, node };
  };
  return {
    secretFiles: secretFilesOf({ source, target: live.target, choices }),
    live,
    signal,
    disks: new Disks(swarm, restic, signal),
    sparse: new SparseWriters(swarm, restic, context),
    planning: emptyPlanning({ source, target: live.target, choices, payloads: {}, facts }),
    async open(volume: string) {
      const { definition, node } = locate(volume);
      const on = node && live.engines.get(node.name);
      if (definition === undefined || on === undefined) {
        throw coreErrors.planChanged({
          message: `The engine of ${volume} is not reached.`,
          next: perCaller(
            'Choose a replacement node with --answer node:OLD=NEW.',
            'Choose a replacement node in the plan.',
          ),
        });
      }
      const engineHelpers = await helpers.on(on.engine);
      const target = definition.kind === 'folder' ? await targets.find(volume) : undefined;
      if (target !== undefined) assertIsFolder(target);
      const store =
        target === undefined ? { volume: definition.name } : { folder: target.realPath };
      const files = new VolumeFiles(on.engine, await engineHelpers.create(store, signal), signal);
      return { files, target, definition, on, store, helpers: engineHelpers };
    },
    close: () => helpers.close(),
  };
}
