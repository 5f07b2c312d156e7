import { coreErrors, messageOf, throwIfCancelled } from '../../../core/errors';
import type { RehearsePlaces, RunContext } from '../../../core/ports';
import { bytesText, listText, truncatedListText } from '../../../text/figures';
import { type Definition, excludedIn } from '../archive/layout';
import type { ContentSink } from '../archive/walkArchive';
import type { RestoreSource, SourceContent } from '../changes/model';
import { buildRestoreSource } from '../changes/source';
import type { DockerConnections } from '../cluster/connections';
import type { NodeEngine, ReachedEngines } from '../cluster/engines';
import { resumeRuns } from '../cluster/resume';
import { ensureHelperImage } from '../data/incremental/backup/helperImage';
import { NodeRestic } from '../data/incremental/restore/nodeRestic';
import { openSavedBackup, type SavedBackup } from '../data/incremental/restore/walkBackup';
import { SparseWriters } from '../data/sparse/sparseWriters';
import { swarmErrors } from '../errors';
import type { HelperContainers } from '../helperContainers/helperContainers';
import type { RunHelpers } from '../helperContainers/runHelpers';
import { isPodman } from '../images/engineImages';
import { PlaceWriter, WHOLE_VOLUME } from '../restore/contents/placeWriter';
import { Disks } from '../restore/space/disks';
import { roughGrowthOf } from '../restore/space/placeSpace';
import { leftOutAttributes } from '../restore/volumes/lostAttributes';
import { enginesOf } from './databaseSite';
import { TarChecksum } from './tarChecksum';
import { volumePlace } from '../data/incremental/restore/resticPlace';

/** The real programs use the same disk, so this stays free. On a fuller disk, half of the free space does. */
const RESERVE_BYTES = 2e9;
const ADVICE =
  'Fix that on the node and try again, or name an unused engine in `policy.rehearse.host`.';

/** A volume, folder or file of the backup, and the temporary volume that gets its content. */
interface Trial {
  place: Definition;
  content: SourceContent;
  on: NodeEngine;
  helpers: HelperContainers;
  volume: string;
}

/** Only contents reach the engine. A volume's definition could lead to the real data, as with `o: bind` or NFS. */
export const rehearsePlaces: RehearsePlaces = async (from, whyNoSystem, context) => {
  const { report, open, data } = from;
  const backup = await openSavedBackup({ open, content: report, data }, context);
  const source = buildRestoreSource(backup.head, report);
  const engines = enginesOf(from);
  try {
    await resumeRuns(engines, context, 'plan');
    const reached = await engines.reach(context.signal, context.log, { anyMain: true });
    const rehearsal = new PlaceRehearsal(backup, source, engines, reached, context);
    await backup.walk({ content: (folder) => rehearsal.open(folder) });
    const { restored, nodes, refused, withoutRoom } = rehearsal;
    const noRoom = listNote('Not rehearsed', withoutRoom);
    const provesAny = nodes.size > 0 || report.databases !== undefined;
    if (noRoom !== undefined && !provesAny)
      throw swarmErrors.noScratch({ message: noRoom, next: ADVICE });
    const notes = [
      noRoom && `${noRoom} ${ADVICE}`,
      listNote('Not rehearsed, because a restore refuses their content', refused),
      nodes.size > 0 ? `Temporary volumes on ${listText([...nodes])} were used.` : undefined,
      ...untriedNotes(source, whyNoSystem),
    ].filter((note) => note !== undefined);
    const isPartial = provesAny && refused.length + withoutRoom.length > 0;
    return { restored, notes, ...(isPartial && { partial: true }) };
  } finally {
    await engines.close();
  }
};

function untriedNotes({ manifest, definitions, contents }: RestoreSource, whyNoSystem: string) {
  const withoutData = definitions.filter(({ id, kind }) => kind === 'volume' && !contents.has(id));
  const ownDumps = (manifest.dumps ?? []).filter(({ database }) => database === undefined);
  const idsOf = (objects: readonly { id: string }[]) => objects.map(({ id }) => id);
  return [
    listNote('Not rehearsed, because the backup has none of their data', idsOf(withoutData)),
    listNote('Not loaded, because they come from your own commands', idsOf(ownDumps)),
    'Not tried: containers, networks, images, project files, and the drivers and options of volumes.',
    manifest.swarm && `Services, configs and secrets were not tried either. ${whyNoSystem}`,
  ];
}

function listNote(title: string, names: readonly string[]): string | undefined {
  return names.length === 0 ? undefined : `${title}: ${truncatedListText(names)}.`;
}

/** Restores one place at a time. After a failure, closing the connections deletes its volume. */
class PlaceRehearsal {
  readonly restored: Record<string, number> = {};
  /** Those on which a place was restored. */
  readonly nodes = new Set<string>();
  readonly refused: string[] = [];
  /** IDs, each with its reason. */
  readonly withoutRoom: string[] = [];
  private readonly helpers: RunHelpers;
  private readonly restic: NodeRestic;
  private readonly sparse: SparseWriters;
  private readonly pulledOn = new Set<NodeEngine>();

  constructor(
    private readonly backup: SavedBackup,
    private readonly source: RestoreSource,
    private readonly engines: DockerConnections,
    private readonly reached: ReachedEngines,
    private readonly context: RunContext,
  ) {
    this.helpers = engines.helpersFor('plan', context.log);
    this.restic = new NodeRestic(engines, this.helpers, backup.inRepositories, context);
    this.sparse = new SparseWriters(engines, this.restic, context);
  }

  /** @param folder a content's, in the archive @returns undefined if no tar is needed */
  async open(folder: string): Promise<ContentSink | undefined> {
    const { definitions, contents } = this.source;
    const place = definitions.find(({ id }) => contents.get(id)?.folder === folder);
    const content = place && contents.get(place.id);
    if (place === undefined || content === undefined) return undefined;
    if (content.refused ?? (await this.backup.inRepositories.get(folder)?.findHardwareDevice())) {
      this.refused.push(place.id);
      return undefined;
    }
    this.context.progress({ phase: `Creating a temporary volume for ${place.id}` });
    const on = this.reached.all.find(({ node }) => node === place.node) ?? this.reached.main;
    const helpers = await this.helpers.on(on.engine);
    const trial = { place, content, on, helpers, volume: await helpers.createVolume() };
    const shortage = await this.findShortage(trial);
    if (shortage === undefined) return this.write(trial);
    this.withoutRoom.push(`${place.id} (${shortage})`);
    await helpers.removeVolumes();
    return undefined;
  }

  private async findShortage(trial: Trial): Promise<string | undefined> {
    const { place, content, on } = trial;
    const disk = await this.measure(trial);
    if ('because' in disk) return `the free space is not known, because ${disk.because}`;
    const files = this.backup.report.amounts?.[place.id]?.files ?? Infinity;
    const { growth, inodeGrowth } = roughGrowthOf(content, this.backup, files);
    const keepsHoles = await this.sparse.prepare(on, content.folder, content.sparse?.sizes);
    const needed = growth - (keepsHoles ? (content.sparse?.savedBytes ?? 0) : 0);
    const spare = Math.max(disk.free - RESERVE_BYTES, disk.free / 2);
    if (needed > spare)
      return `it needs about ${bytesText(needed)}, and ${on.node} can spare ${bytesText(spare)}`;
    const hasInodes = inodeGrowth <= (disk.freeInodes ?? Infinity) / 2;
    return hasInodes ? undefined : `${on.node} has too few free inodes`;
  }

  private async measure({ on, volume }: Trial) {
    const { restic, context } = this;
    const disks = new Disks(this.engines, restic, context.signal);
    const disk = await disks.diskOf(on, { volume });
    if (!('because' in disk) || isPodman(on) || this.pulledOn.has(on)) return disk;
    this.pulledOn.add(on);
    // The next result names a missing image.
    await ensureHelperImage(await restic.hostOn(on), context).catch(() => undefined);
    return disks.diskOf(on, { volume });
  }

  /** Chooses the writer as a restore does. */
  private async write(trial: Trial): Promise<ContentSink | undefined> {
    const onNode = await this.restic.find(trial.on, trial.content.folder);
    if (onNode === undefined) return this.openWriter(trial);
    const excluded = excludedIn(this.source.manifest, trial.content.folder);
    // restic reads each written file again, and compares it with the snapshot.
    await onNode
      .unpack(volumePlace(trial.volume, excluded))
      .catch((error: unknown) => this.fail(trial, error));
    await this.finish(trial);
    return undefined;
  }

  private openWriter(trial: Trial): ContentSink {
    const { place, content, on, helpers, volume } = trial;
    const saved = new TarChecksum(place);
    return new PlaceWriter({
      id: place.id,
      content,
      helpers,
      store: { volume },
      selection: { ...WHOLE_VOLUME, observe: this.feed(saved, 'Restoring', trial) },
      sparse: this.sparse.find(on, content.folder),
      isLeftOut: leftOutAttributes(on, {}),
      signal: this.context.signal,
      onEnd: async (failure) => {
        if (failure !== undefined) this.fail(trial, failure);
        await this.readBack(trial, saved.finish());
        await this.finish(trial);
      },
    });
  }

  private async readBack(trial: Trial, expected: bigint): Promise<void> {
    const { place, helpers, volume } = trial;
    const { signal } = this.context;
    const written = new TarChecksum(place);
    const push = this.feed(written, 'Comparing', trial);
    const reading = helpers.use({ volume }, signal, async (container) => {
      for await (const chunk of await helpers.read(container, signal)) push(chunk as Buffer);
      return written.finish();
    });
    const found = await reading.catch((error: unknown) => this.fail(trial, error));
    if (found === expected) return;
    throw coreErrors.notRestorable({
      message: `The restored data differs from the backup: ${place.id}.`,
    });
  }

  /** Returns a function that adds bytes to a checksum, and reports the progress. */
  private feed(checksum: TarChecksum, action: string, { place, content }: Trial) {
    const { bytes: total = 0 } = content;
    let done = 0;
    return (chunk: Buffer): void => {
      checksum.push(chunk);
      done = Math.min(done + chunk.length, total);
      this.context.progress({ phase: `${action} ${place.id}`, done, total, unit: 'bytes' });
    };
  }

  private async finish({ place: { kind }, on, helpers }: Trial): Promise<void> {
    // The next place needs its space.
    await helpers.removeVolumes();
    this.restored[kind] = (this.restored[kind] ?? 0) + 1;
    this.nodes.add(on.node);
  }

  /** All of the backup was just read on this machine, so a node's failure must not mark it as damaged. */
  private fail({ place, on }: Trial, cause: unknown): never {
    throwIfCancelled(this.context.signal);
    throw swarmErrors.noScratch({
      message: `${place.id} could not be rehearsed in a temporary volume on ${on.node}: ${messageOf(cause)}`,
      next: ADVICE,
      cause,
    });
  }
}
