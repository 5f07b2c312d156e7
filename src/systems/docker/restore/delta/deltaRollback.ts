import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange, selectorOfId } from '../../../../core/model/restoreChoices';
import type { ItemisedPlan, NarrowedData, Place, RunContext } from '../../../../core/ports';
import type { EntryState } from '../../../../archives/tar/entryStates';
import { excludedIn } from '../../archive/layout';
import type { SourceContent } from '../../changes/model';
import { readSavedEntries, type WantedEntries } from '../../changes/savedEntries';
import type { DockerConnections } from '../../cluster/connections';
import type { NodeEngine } from '../../cluster/engines';
import { readAttributes } from '../../data/attributes/readAttributes';
import { ALL_ENTRIES } from '../../data/entryListings';
import { isPodman } from '../../images/engineImages';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';
import { isLocalFolder } from '../../inventory/volumes';
import { keepsVolume } from '../apply/targetVolume';
import type { ResolvedRequest } from '../request';
import { MAX_SAVED_PATHS } from '../singleFiles/safetyFiles';
import { fileId } from '../singleFiles/savedFiles';
import { OtherFilesChecksum } from '../singleFiles/otherFiles';
import { type Allowance, findDelta, needsWholeVolume, type VolumeDelta } from './volumeDelta';

/** Less is saved in a moment, and a whole safety backup needs nothing else to go back. */
const MIN_BYTES = 32 << 20;
/** The backup's entries are kept in memory. */
const MAX_FILES = 100_000;
/** Of the volumes' bytes. */
const MAX_DIFFERING_SHARE = 0.25;

interface Volume {
  change: PlannedChange;
  place: Place;
  content: SourceContent;
  saved: Map<string, EntryState>;
}

/**
 * Lets a rollback of large volumes save and write only what differs. It does so for all volumes or for none, and only if
 * nothing else changes, because one restore goes back either by files or by whole objects.
 */
export class DeltaRollback {
  /** By the IDs of the changes. Empty unless `narrow` has found them all. */
  readonly deltas = new Map<string, VolumeDelta>();

  private constructor(
    private readonly swarm: DockerConnections,
    private readonly request: ResolvedRequest,
    private readonly volumes: readonly Volume[],
  ) {}

  /** @returns undefined if the plan alone shows that whole volumes are saved and written */
  static of(
    swarm: DockerConnections,
    request: ResolvedRequest,
    { changes, data, safety }: ItemisedPlan,
  ): DeltaRollback | undefined {
    const { source, content: report } = request;
    // After an unfinished restore, only whole volumes end its marks.
    if (data === undefined || data.records.length > 0) return undefined;
    if (swarm.connection.incremental || report.incremental) return undefined;
    const active = changes.filter(isActiveChange);
    const volumes = active.flatMap((change): Volume[] => {
      const place = data.places.find((one) => one.change === change.id);
      const content = source.contents.get(change.id);
      const isReplaced = place?.isReplaced === true && place.savedAs === place.id;
      return isReplaced && content && isPlainVolume(change, content, request)
        ? [{ change, place, content, saved: new Map() }]
        : [];
    });
    const isAll = [active, data.places, safety?.only].every(
      (all) => all?.length === volumes.length,
    );
    const isWorthIt =
      bytesOf(volumes) >= MIN_BYTES && (report.counts['File'] ?? Infinity) <= MAX_FILES;
    return isAll && isWorthIt ? new DeltaRollback(swarm, request, volumes) : undefined;
  }

  /** As `PlannedData.narrow`. */
  async narrow(stop: () => Promise<void>, context: RunContext): Promise<NarrowedData | undefined> {
    if (!(await this.listBackup(context))) return undefined;
    // A tar has no ctime, so only a comparison after the stop can tell what programs have written.
    await stop();
    const found = await this.compareAll(context).catch((error: unknown) => {
      throwIfCancelled(context.signal);
      context.log.info(`Whole volumes are saved and written: ${messageOf(error)}`);
      return undefined;
    });
    if (found === undefined) return undefined;
    const checksums: Record<string, string> = {};
    const places = [...found].map(([{ change, place, saved }, delta]) => {
      const { id } = place;
      this.deltas.set(change.id, delta);
      const others = new OtherFilesChecksum([...delta.changed.keys()]);
      for (const [path, state] of saved) others.add(path, state);
      checksums[id] = others.hex;
      const savedFiles = [...delta.changed].map(([path, isFolder]) => fileId(id, path, isFolder));
      const paths = savedFiles.flatMap((file) => (file.endsWith('/') ? [] : file.slice(id.length)));
      return { ...place, paths, savedFiles };
    });
    const scope = {
      parts: ['volumes'],
      only: places.map(({ id }) => selectorOfId(id)),
      files: places.flatMap(({ savedFiles }) => savedFiles),
      otherFiles: { backupCreated: this.request.source.manifest.created, checksums },
    };
    return { places, safety: { scope, label: 'files' } };
  }

  /** @returns false if the backup has something that needs a whole volume */
  private async listBackup(context: RunContext): Promise<boolean> {
    context.progress({ phase: 'Listing the files in the backup' });
    const wanted = this.volumes.map(({ change, saved }): [string, WantedEntries] => [
      change.id,
      { selection: ALL_ENTRIES, onEntry: (path, state) => saved.set(path, state) },
    ]);
    await readSavedEntries(this.request.backup, new Map(wanted));
    return !this.volumes.some(({ saved }) =>
      [...saved].some(([path, state]) => needsWholeVolume(path, state)),
    );
  }

  private async compareAll(context: RunContext): Promise<Map<Volume, VolumeDelta> | undefined> {
    const { all } = await this.swarm.reach(context.signal, context.log);
    const left = { paths: MAX_SAVED_PATHS, bytes: bytesOf(this.volumes) * MAX_DIFFERING_SHARE };
    const found = new Map<Volume, VolumeDelta>();
    for (const volume of this.volumes) {
      const on = all.find(({ node }) => volume.place.id === `volume/${node}/${volume.change.name}`);
      // Podman's attributes can't be listed.
      const delta = on && !isPodman(on) && (await this.compare(volume, on, left, context));
      if (!delta) return undefined;
      found.set(volume, delta);
    }
    return found;
  }

  private async compare(
    { change, place, content, saved }: Volume,
    { engine, node }: NodeEngine,
    left: Allowance,
    context: RunContext,
  ): Promise<VolumeDelta | undefined> {
    const { signal, log, progress } = context;
    const helpers = await this.swarm.helpersFor('plan', log).on(engine);
    const mount = { volume: change.name };
    const total = content.bytes ?? 0;
    const phase = `Comparing the volume ${change.name} on ${node}`;
    const report = (bytes: number) =>
      progress({ phase, done: Math.min(bytes, total), total, unit: 'bytes' });
    const delta = await helpers.use(mount, signal, async (container) =>
      findDelta(saved, await helpers.read(container, signal), left, report),
    );
    if (delta === undefined) return undefined;
    // The engine's tar does not show the ACLs that a file has got since the backup.
    const listed = [{ id: place.id, mount, paths: undefined }];
    return (await readAttributes(engine, helpers, listed, context)).size === 0 ? delta : undefined;
  }
}

function bytesOf(volumes: readonly Volume[]): number {
  return volumes.reduce((sum, { content }) => sum + (content.bytes ?? 0), 0);
}

/** Whether a change refills a local volume, whose entries in the backup show all that it gets. */
function isPlainVolume(
  change: PlannedChange,
  { folder, loads, acls, sparse, lostTimes }: SourceContent,
  { source }: ResolvedRequest,
): boolean {
  const definition = source.definitions.find(({ id }) => id === change.id);
  const extras = [loads, acls, sparse, lostTimes, excludedIn(source.manifest, folder)];
  return (
    definition?.kind === 'volume' &&
    isLocalFolder(definition) &&
    !isUnnamedVolume(change.name) &&
    change.target === undefined &&
    keepsVolume(change) &&
    extras.every((extra) => extra === undefined)
  );
}
