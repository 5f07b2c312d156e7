import { EMPTY_NAME } from '../../../../core/util/fileName';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/model/plan';
import { textAt } from '../../../shared/jsonValues';
import type { ContentSink } from '../../archive/walkArchive';
import { isRefilled } from '../../changes/decideVolume';
import { BLOCKER_CODES, type SourceContent } from '../../changes/model';
import { savedFolderOf } from '../../changes/savedFolder';
import { engineId } from '../../cluster/engines';
import { storeKey, type VolumeDelta } from '../../cluster/preparation';
import { deleteEntries } from '../../data/folders/write/deleteEntries';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import type { ContentOnNode } from '../../data/incremental/restore/contentOnNode';
import type { NodeRestic } from '../../data/incremental/restore/nodeRestic';
import { folderPlace, volumePlace } from '../../data/incremental/restore/resticPlace';
import { SparseWriters } from '../../data/sparse/sparseWriters';
import { onlyPaths, PlaceWriter, WHOLE_VOLUME } from '../contents/placeWriter';
import { leftOutAttributes } from '../volumes/lostAttributes';
import { folderRoot, lookAtFolder } from '../contents/root';
import { FolderSelection } from '../folders/folderSelection';
import { TargetFolders } from '../folders/targetFolders';
import { VolumeRecords } from '../volumes/volumeState';
import type { RunState } from './runState';
import { keepsVolume, type TargetVolume } from './targetVolume';

/** Restores a whole content into a volume, a folder or a file. A failure becomes the change's result. */
export class PlaceRun {
  /** Set for a path of a machine, also that of a volume with `o: bind`. */
  private target: TargetFolder | undefined;
  /** With it, restic writes the content on the node. */
  private onNode: ContentOnNode | undefined;
  /** With it, the volume's other files stay. */
  private delta: VolumeDelta | undefined;

  /** @param volume is not used for a mounted folder or file */
  constructor(
    private readonly run: RunState,
    private readonly change: PlannedChange,
    private readonly content: SourceContent,
    private readonly volume: TargetVolume,
    private readonly restic: NodeRestic,
  ) {}

  /** @returns undefined if no tar is needed @throws if the place could not be begun, or after a cancellation */
  async open(): Promise<ContentSink | undefined> {
    const { run, change, volume } = this;
    const { swarm, helpers, source, request } = run;
    const { signal } = run.context;
    // A volume in use keeps its newer files. restic would write into open files, while the engine replaces them.
    const isInUse = change.code === BLOCKER_CODES.volumeInUse;
    if (!isInUse && savedFolderOf(run.definition(change.id), source)) {
      const input = { source, choices: request.choices };
      const from = { swarm, helpers, signal };
      this.target = await new TargetFolders(input, run.live, from, run.liveSecrets).find(change.id);
    }
    const { target } = this;
    if (!isInUse && (target || change.action !== 'create'))
      this.onNode = await this.restic.find(volume.on, this.content.folder);
    await run.beginWriting(change, () => (target ? lookAtFolder(target, signal) : volume.look()));
    const isNew = change.action === 'create' || !isRefilled(change.differences ?? []);
    try {
      if (target === undefined) await this.prepareVolume();
      else if (change.kind === 'volume' && isNew) await volume.create();
      if (target === undefined || change.bytes !== undefined) return await this.write();
      run.results.done(change.id, `Created. Its data in ${target.path} was kept.`);
    } catch (error) {
      if (target) run.fail(change.id, error);
      else await this.fail(error);
      throwIfCancelled(signal);
    }
    return undefined;
  }

  private async prepareVolume(): Promise<void> {
    const { run, change, volume } = this;
    const { on, name } = volume;
    const { folder } = this.content;
    const delta = run.swarm.preparation.takeDelta(storeKey(on.engine, { volume: name }), change.id);
    await volume.createForContent();
    if (change.action === 'create') {
      // Decided when the volume exists, so that the helper that decides can also write it.
      const volumes = [{ volume: name, folder }];
      this.onNode = await this.restic.find(on, folder, { volumes, writes: true });
    }
    const isEmptied = keepsVolume(change) && change.destructive === true && !volume.excluded;
    if (!isEmptied || this.onNode !== undefined) return;
    this.delta = delta;
    const paths = delta?.deleted ?? [EMPTY_NAME];
    await deleteEntries(await run.helpers.on(on.engine), { volume: name }, paths, run.context);
  }

  private async write(): Promise<ContentSink | undefined> {
    const { run, change, content, volume, target, onNode, delta } = this;
    const { swarm, context } = run;
    const isReplaced = change.destructive === true;
    const sparse = new SparseWriters(swarm, this.restic, context).find(volume.on, content.folder);
    const listing = swarm.preparation.listings.get(content.folder);
    const helpers = await run.helpers.on(volume.on.engine);
    const root = target ? folderRoot(target) : volume.root;
    const selection =
      root.keepsPaths && change.code !== BLOCKER_CODES.volumeInUse
        ? new FolderSelection({ change, root, helpers, target, listing, sparse, context })
        : undefined;
    if (onNode === undefined) await selection?.prepare();
    const store = (await selection?.createRoot()) ?? root.store;
    if (onNode !== undefined) {
      const place = target
        ? folderPlace(target, isReplaced)
        : volumePlace(volume.name, volume.excluded, isReplaced);
      await onNode.unpack(place, () => volume.markUntouched());
      if (volume.isCreated) await volume.release();
      await this.finish();
      return undefined;
    }
    return new PlaceWriter({
      id: change.id,
      content,
      helpers,
      store,
      selection: selection ?? (delta ? onlyPaths(delta.written) : WHOLE_VOLUME),
      sparse,
      isLeftOut: leftOutAttributes(volume.on, run.request.choices),
      signal: context.signal,
      onEnd: (failure) =>
        failure ? this.fail(failure) : this.finish().catch((error: unknown) => this.fail(error)),
    });
  }

  private async finish(): Promise<void> {
    const { run, target, volume } = this;
    const { on } = volume;
    await new VolumeRecords(run.swarm.state).write(engineId(on), {
      node: on.node,
      volume: target?.realPath ?? volume.name,
      identity: target ? (textAt(on.info, 'SystemTime') ?? '') : await volume.readIdentity(),
      sha256: this.content.sha256 ?? '',
    });
    run.results.done(this.change.id, this.doneMessage());
  }

  private async fail(error: unknown): Promise<void> {
    const { results, writes } = this.run;
    const { id } = this.change;
    await this.volume.removeIfCreated();
    if (this.target || writes.has(id)) results.writeFailed(id, error);
    // The new volume was deleted again, so its state is known.
    else results.failed(id, messageOf(error));
  }

  private doneMessage(): string {
    const { change, target } = this;
    if (target)
      return `${change.destructive === true ? 'Replaced' : 'Written to'} ${target.path} on ${target.machine.node}.`;
    if (keepsVolume(change))
      return this.onNode || this.delta
        ? 'Its files were replaced where they differed.'
        : 'Its files were replaced with those of the backup.';
    if (change.code === BLOCKER_CODES.volumeInUse)
      return 'Its content was restored. Files that are not in the backup stayed.';
    return change.action === 'update'
      ? 'Created again, with the files of the backup.'
      : 'Created with the files of the backup.';
  }
}
