import { posix } from 'node:path';
import {
  concatRaw,
  EMPTY_NAME,
  parentName,
  type RawName,
  rawToText,
  textToRaw,
} from '../../../../core/util/fileName';
import { coreErrors } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { snapshotErrors } from '../../../../archives/snapshotErrors';
import type { EntryNames } from '../../../../archives/tar/renamedEntry';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { plainName } from '../../data/incremental/restore/listContents';
import type { SparseWriter } from '../../data/sparse/sparseWriters';
import type { Listing } from '../../cluster/preparation';
import { createFolder } from '../../data/folders/write/createParents';
import { deleteEntries, readEntries, type Store } from '../../data/folders/write/deleteEntries';
import { ExistingEntries } from '../../data/folders/write/existingEntries';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import type { Selection } from '../contents/placeWriter';
import type { Root } from '../contents/root';
import type { HelperContainers } from '../../helperContainers/helperContainers';

/** Each deletion takes two requests, so a file that shrinks by less is just replaced. */
const LARGE_BYTES = 64 << 10;

interface FolderTask {
  change: PlannedChange;
  root: Root;
  helpers: HelperContainers;
  /** Undefined for a volume, which exists by now. */
  target: TargetFolder | undefined;
  /** The content's entries. A folder that is replaced through the engine needs them. */
  listing: Listing | undefined;
  sparse: SparseWriter | undefined;
  context: RunContext;
}

/** Selects what is written over a folder, file or volume, and deletes what is newer, except for the paths to keep. */
export class FolderSelection implements Selection {
  /** The writer's mount reaches nested file systems, so the engine must not delete a folder by itself. */
  readonly replacesKinds = false;
  private readonly existing: ExistingEntries;
  /** The folders that were written. Nothing is written elsewhere, and so nothing through a link. */
  private readonly folders = new Set<RawName>();
  /** Existing entries of another kind than those that were just picked. */
  private inTheWay: RawName[] = [];
  /** The sizes of large existing files. */
  private readonly large = new Map<RawName, number>();

  constructor(private readonly task: FolderTask) {
    this.existing = new ExistingEntries(task.root.nested);
  }

  /** Reads what exists, and deletes what is newer. restic does both by itself. */
  async prepare(): Promise<void> {
    const { change, root } = this.task;
    const found = this.existingType;
    if (found === 'folder') await this.readExisting();
    const hasData = found === 'folder' ? this.existing.hasFiles : found !== undefined;
    if (hasData && change.destructive !== true) {
      throw coreErrors.planChanged({
        message: `There is new data in ${root.name} since the plan was made.`,
      });
    }
    if (change.destructive === true && found === 'folder' && root.type !== 'file')
      await this.makeRoom();
  }

  makeWay(): Promise<void> {
    return this.delete(this.inTheWay.splice(0));
  }

  private get subject(): string {
    return `The content of ${this.task.change.id}`;
  }

  private get fileName(): RawName {
    return textToRaw(posix.basename(this.task.target?.realPath ?? ''));
  }

  private get existingType() {
    if (this.task.target === undefined) return 'folder';
    const { status } = this.task.target;
    if (status.state === 'unknown') throw status.error;
    return status.state === 'exists' ? status.type : undefined;
  }

  /** @returns the folder or volume to write to */
  async createRoot(): Promise<Store> {
    const { target, context } = this.task;
    if (target === undefined) return this.task.root.store;
    const { realPath, folder, machine } = target;
    const parent = posix.dirname(realPath);
    if (this.existingType !== undefined && this.existingType !== folder.Type) {
      if (this.existing.protects(EMPTY_NAME)) throw this.protectedError(EMPTY_NAME);
      await deleteEntries(machine.helpers, { folder: parent }, [this.fileName], context);
    }
    const root = folder.Type === 'file' ? parent : realPath;
    // Nobody else may enter the folder until the content has set its owner and mode.
    const closed = { Path: realPath, Mode: 0o700, UID: 0, GID: 0 };
    await createFolder(machine.helpers, root, [closed, ...folder.Parents], context.signal);
    return { folder: root };
  }

  private async readExisting(): Promise<void> {
    const { change, root, helpers, target, context } = this.task;
    context.progress({ phase: `Reading the files in ${root.name}` });
    // What lies on another file system is not listed, and so is never deleted.
    const mount = target
      ? { ...target.mount, isIsolated: change.destructive === true }
      : root.mount;
    await helpers.use(mount, context.signal, async (container) =>
      readEntries(await helpers.read(container, context.signal), (name, entry) => {
        this.existing.add(name, entry.type === 'directory', root.isKept(name, entry));
        if (entry.size >= LARGE_BYTES) this.large.set(name, entry.size);
        // A second name would keep the space of a file that is replaced.
        if (entry.type === 'hardlink' && this.large.has(plainName(entry.rawLink)))
          this.large.set(name, Infinity);
      }),
    );
  }

  pick(entry: TarEntry): boolean | EntryNames {
    const { type } = entry;
    if (this.task.root.type === 'file')
      return type === 'file' && { path: concatRaw('./', this.fileName) };
    const name = plainName(entry.rawPath);
    const isFolder = type === 'directory';
    if (this.isLeftAlone(name, entry)) return false;
    if (name === '' ? !isFolder : !this.folders.has(parentName(name))) throw this.strayError(entry);
    if (type === 'hardlink') this.checkHardLink(entry);
    if (this.isOtherKind(name, isFolder)) this.inTheWay.push(name);
    if (isFolder) this.folders.add(name);
    else if (this.folders.has(name)) throw this.strayError(entry);
    return true;
  }

  private isLeftAlone(name: RawName, entry: Pick<TarEntry, 'type'>): boolean {
    return this.existing.isKept(name) || this.task.root.isForbidden(name, entry);
  }

  /** Writing a hard link also sets the owner and mode of its other name. */
  private checkHardLink(entry: TarEntry): void {
    const other = plainName(entry.rawLink);
    if (this.isLeftAlone(other, entry)) {
      throw new Error(
        `${this.pathOf(plainName(entry.rawPath))} is another name of ${this.pathOf(other)}, which is left out. ` +
          'Exclude both or neither, and restore again.',
      );
    }
    if (!this.folders.has(parentName(other))) throw this.strayError(entry);
  }

  /** Notes that an entry is written. */
  private isOtherKind(name: RawName, isFolder: boolean): boolean {
    const isOther = this.existing.replace(name, isFolder);
    if (isOther && this.existing.protects(name)) throw this.protectedError(name);
    return isOther;
  }

  /** The engine deletes each file just before it writes that file. All other space has to be freed first. */
  private async makeRoom(): Promise<void> {
    const { listing, root, sparse } = this.task;
    if (listing === undefined) throw new Error(`${this.subject} was not listed.`);
    const names: RawName[] = [];
    for (const [name, { isFolder, size }] of listing) {
      if (this.isLeftAlone(name, { type: isFolder ? 'directory' : 'file' })) continue;
      const leastBytes = sparse?.sizes.has(size) === true ? 0 : size;
      const shrinks =
        (this.large.get(name) ?? 0) - leastBytes >= LARGE_BYTES && !root.nested.includes(name);
      if (this.isOtherKind(name, isFolder) || shrinks) names.push(name);
    }
    await this.delete([
      ...names,
      ...this.existing.newer((name) => listing.get(name)?.isFolder === true),
    ]);
  }

  private async delete(names: readonly RawName[]): Promise<void> {
    const { helpers, root, context } = this.task;
    await deleteEntries(helpers, root.store, names, context);
  }

  private pathOf(name: RawName): string {
    const { target, change } = this.task;
    return posix.join(target?.path ?? change.id, rawToText(name));
  }

  private protectedError(name: RawName): Error {
    return new Error(
      `${this.pathOf(name)} is a file in the backup, but a folder with excluded or mounted files on the machine. ` +
        'Move the folder away, and restore again.',
    );
  }

  private strayError({ path }: TarEntry): Error {
    return snapshotErrors.escapes({
      message: `${this.subject} has ${JSON.stringify(path)} outside of its folders.`,
    });
  }
}
