import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { coreErrors } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/plan';
import type { RunContext } from '../../../../core/ports';
import { asError } from '../../../../core/util/catchErrors';
import { HELPER_MOUNT } from '../../cluster/helperContainers';
import { snapshotErrors } from '../../../shared/snapshotErrors';
import { tarOfEmptyEntries, type EmptyEntry } from '../../../shared/tar/emptyEntries';
import { EntryPicker } from '../../../shared/tar/entryPicker';
import { isRestorableTime, normalizeEntryPath } from '../../../shared/tar/entryStates';
import type { EntryNames } from '../../../shared/tar/renamedEntry';
import { decodeRawName, type TarEntry } from '../../../shared/tar/tarHeaders';
import { textAt } from '../../../shared/jsonValues';
import type { ContentSummary } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { SourceContent } from '../model';
import { assertContentUnchanged } from '../source';
import { FLUSH_TIMEOUT_SECONDS, TarUpload } from '../volumes/tarUpload';
import { engineId, type VolumeRecords } from '../volumes/volumeState';
import { createFolder, entryNameOf } from './createParents';
import { deleteEntries, parentOf, readEntries } from './deleteEntries';
import { ExistingEntries } from './existingEntries';
import type { TargetFolder } from './targetFolder';

interface FolderTask {
  change: PlannedChange;
  target: TargetFolder;
  content: SourceContent | undefined;
  records: VolumeRecords;
  context: RunContext;
  /** Receives the error, or undefined on success. */
  onDone(failure: Error | undefined): void;
}

/**
 * Writes a content over a folder or file of a machine, and then deletes what is newer. It never fails the archive walk.
 */
export class FolderSink implements ContentSink {
  private readonly picker: EntryPicker;
  private readonly existing: ExistingEntries;
  /** The folders that were written. Nothing is written elsewhere, and so nothing through a link. */
  private readonly folders = new Map<string, EmptyEntry>();
  /** Existing entries of another kind than those that were just picked. */
  private inTheWay: string[] = [];
  private upload: TarUpload | undefined;
  private failure: Error | undefined;

  constructor(private readonly task: FolderTask) {
    this.picker = new EntryPicker((entry) => this.pick(entry), this.subject);
    this.existing = new ExistingEntries(task.target.nested);
  }

  /** Prepares the place and starts sending. @throws if that fails */
  async begin(): Promise<this> {
    const { change, target, context } = this.task;
    const { realPath, status, folder, machine } = target;
    if (status.state === 'unknown') throw status.error;
    const found = status.state === 'exists' ? status.type : undefined;
    if (found === 'folder') await this.readExisting();
    const hasData = found === 'folder' ? this.existing.hasFiles : found !== undefined;
    if (hasData && change.destructive !== true) {
      throw coreErrors.planChanged({
        message: `${target.path} got data after the plan was made.`,
      });
    }
    const isOtherKind = found !== undefined && found !== folder.Type;
    if (isOtherKind && this.existing.protects('')) throw this.protectedError('');
    const parent = posix.dirname(realPath);
    if (isOtherKind)
      await deleteEntries(machine.helpers, { folder: parent }, [this.fileName], context);
    const root = folder.Type === 'file' ? parent : realPath;
    // Nobody else may enter the folder until the content has set its owner and mode.
    const closed = { Path: realPath, Mode: 0o700, UID: 0, GID: 0 };
    await createFolder(machine.helpers, root, [closed, ...folder.Parents], context.signal);
    this.upload = new TarUpload(this.subject, (body, failed) => this.send(root, body, failed));
    return this;
  }

  async write(chunk: Buffer): Promise<void> {
    if (this.failure !== undefined) return;
    try {
      const picked = this.picker.push(chunk);
      await this.delete(this.inTheWay.splice(0));
      await this.upload?.write(picked);
    } catch (error) {
      this.failure = asError(error);
      await this.upload?.abort(this.failure);
    }
  }

  async end(summary: ContentSummary): Promise<void> {
    const { change, content } = this.task;
    try {
      if (this.failure !== undefined) throw this.failure;
      assertContentUnchanged(change.id, summary, content);
      await this.upload?.write(this.picker.end());
      await this.upload?.end();
      if (change.destructive === true) await this.deleteNewer();
      await this.record();
      this.task.onDone(undefined);
    } catch (error) {
      await this.abort(asError(error));
    }
  }

  async abort(error: Error): Promise<void> {
    const first = await this.upload?.abort(error);
    this.task.onDone(this.failure ?? first ?? error);
  }

  private get subject(): string {
    return `The content of ${this.task.change.id}`;
  }

  private get fileName(): string {
    return entryNameOf(posix.basename(this.task.target.realPath));
  }

  private async readExisting(): Promise<void> {
    const { change, target, context } = this.task;
    const { helpers } = target.machine;
    context.progress({ phase: `Reading the files in ${target.path}` });
    // What lies on another file system is not listed, and so is never deleted.
    const isIsolated = change.destructive === true;
    await helpers.use({ ...target.mount, isIsolated }, context.signal, async (container) =>
      readEntries(await helpers.read(container, context.signal), (name, entry) =>
        this.existing.add(name, entry.type === 'directory', target.isKept(name, entry)),
      ),
    );
  }

  private pick(entry: TarEntry): boolean | EntryNames {
    const { target } = this.task;
    const { type, mode, uid, gid, mtime } = entry;
    if (target.folder.Type === 'file') return type === 'file' && { path: `./${this.fileName}` };
    const name = plainName(entry.rawPath);
    const isFolder = type === 'directory';
    if (this.isLeftAlone(name, entry)) return false;
    if (name === '' ? !isFolder : !this.folders.has(parentOf(name))) throw this.strayError(entry);
    if (type === 'hardlink') this.checkHardLink(entry);
    if (this.existing.replace(name, isFolder)) {
      if (this.existing.protects(name)) throw this.protectedError(name);
      this.inTheWay.push(name);
    }
    const times = { mtime: isRestorableTime(mtime) ? mtime : 0 };
    const path = `${HELPER_MOUNT}/${name}`;
    if (isFolder) this.folders.set(name, { path, mode, uid, gid, ...times });
    else if (this.folders.has(name)) throw this.strayError(entry);
    return true;
  }

  private isLeftAlone(name: string, entry: Pick<TarEntry, 'type'>): boolean {
    return this.existing.isKept(name) || this.task.target.isForbidden(name, entry);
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
    if (!this.folders.has(parentOf(other))) throw this.strayError(entry);
  }

  private async deleteNewer(): Promise<void> {
    const newer = this.existing.newer((name) => this.folders.has(name));
    if (newer.length === 0) return;
    await this.delete(newer);
    // Deleting has changed the times of their folders.
    const parents = [...new Set(newer.map(parentOf))].flatMap((one) => this.folders.get(one) ?? []);
    await this.send(this.task.target.realPath, Readable.from([tarOfEmptyEntries(parents)]));
  }

  private async delete(names: readonly string[]): Promise<void> {
    const { machine, realPath } = this.task.target;
    await deleteEntries(machine.helpers, { folder: realPath }, names, this.task.context);
  }

  private send(folder: string, body: Readable, ...stops: AbortSignal[]): Promise<void> {
    const { machine } = this.task.target;
    const signal = AbortSignal.any([this.task.context.signal, ...stops]);
    // This mount reaches nested file systems, so the engine must not delete a folder by itself.
    const options = { timeout: FLUSH_TIMEOUT_SECONDS, signal, keepsKinds: true };
    return machine.helpers.use({ folder, writable: true }, signal, (container) =>
      machine.helpers.write(container, body, options),
    );
  }

  private record(): Promise<void> {
    const { target, content, records } = this.task;
    const { on } = target.machine;
    const identity = textAt(on.info, 'SystemTime') ?? '';
    const record = { node: on.node, volume: target.realPath, identity };
    return records.write(engineId(on), { ...record, sha256: content?.sha256 ?? '' });
  }

  private pathOf(name: string): string {
    return posix.join(this.task.target.path, decodeRawName(name));
  }

  private protectedError(name: string): Error {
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

function plainName(raw: string): string {
  return normalizeEntryPath(posix.normalize(raw));
}
