import { isRemote } from '../../core/copies/copyAddress';
import { hasCode, messageOf, rewordError } from '../../core/errors';
import type { DataContent, RepositoryRef } from '../../core/model/incrementalData';
import { isExact } from '../../core/incremental/parent';
import {
  type ComparedPlace,
  DATA_ROOT,
  type DataEntry,
  type DataPath,
  type HelperShell,
  type NodeRepository,
  type RunContext,
  type SavedSnapshot,
  type SaveRequest,
  type SaveStop,
} from '../../core/ports';
import { awaitAll } from '../../core/util/concurrent';
import { untilCancelled } from '../../core/util/untilCancelled';
import { resticErrors } from '../errors';
import { withFiles } from '../files';
import { listEntries } from '../read/entries';
import { readAllHere, readAllInHelper } from '../read/readAll';
import type { Repository } from '../repository';
import { listSnapshots } from '../storedFiles';
import { BackupOutput } from './backupOutput';
import { HelperBackup } from './helperBackup';
import { copyWithout } from './helperRewrite';
import { findRecentFiles, RecentFiles } from './recentFiles';
import { readSomeFiles } from '../read/readFiles';
import { ReplacedFiles } from './replacedFiles';

/** restic 0.18.0 can't put its input into a folder. */
const STREAM_NAME = 'dump';
const NOTHING = { files: 0, directories: 0, links: 0, special: 0, bytes: 0 };

export class ResticNodeRepository implements NodeRepository {
  constructor(
    readonly ref: RepositoryRef,
    readonly earlier: readonly DataContent[],
    private readonly repository: Repository,
    private readonly tag: string,
    private readonly verifiesData = false,
  ) {}

  async save(shell: HelperShell, request: SaveRequest, context: RunContext) {
    if (request.stop !== undefined) return this.saveAtStop(shell, request, request.stop, context);
    const parent = await this.parentFor(shell, request, context);
    const output = await this.read(shell, { ...request, parent }, context);
    if (parent !== undefined && parent !== request.parent)
      await this.discard(parent, context.signal);
    await this.verify(output, shell, context);
    return this.list(output, request, context);
  }

  /** Returns the request's parent without the files that may hide a write, so that restic reads them again. */
  private async parentFor(shell: HelperShell, request: SaveRequest, { signal, log }: RunContext) {
    const { parent, contents } = request;
    if (parent === undefined) return undefined;
    try {
      const inParent = this.earlier.filter(({ snapshot }) => snapshot === parent);
      const reread =
        request.reread ??
        (await findRecentFiles(this.repository, { snapshot: parent, inParent, contents }, signal));
      return await this.without(shell, parent, reread, signal);
    } catch (error) {
      if (!hasCode(error, 'restic.failed')) throw error;
      log.info(
        `All files are read, because the previous snapshot can't be used: ${messageOf(error)}`,
      );
      return undefined;
    }
  }

  private async saveAtStop(
    shell: HelperShell,
    given: SaveRequest,
    { readsAhead, begin, end, compared = new Map() }: SaveStop,
    context: RunContext,
  ): Promise<SavedSnapshot> {
    const { signal } = context;
    const replaced = compared.size > 0 ? new ReplacedFiles(given.contents, compared) : undefined;
    const onEntry: SaveRequest['onEntry'] = (id, entry) => {
      given.onEntry?.(id, entry);
      replaced?.add(id, entry);
    };
    const request = { ...given, onEntry };
    const read = (parent: string | undefined, around?: SaveRequest['around']) =>
      this.read(shell, { ...request, parent, around }, context);
    const inStop = (readFiles: () => Promise<void>) =>
      untilCancelled(begin(), signal).then(readFiles).then(end);
    const exact = this.exactParentOf(request) ?? this.comparedParentOf(request, compared);
    const first = await read(exact, readsAhead ? undefined : inStop);
    if (replaced === undefined) await this.verify(first, shell, context);
    const listing = this.list(first, request, context);
    if (replaced !== undefined) await this.verifyReplaced(await listing, replaced, shell, context);
    if (!readsAhead) return listing;

    // The last pass starts during the listing. If that shows files that may hide a write, it needs another parent.
    const starting = read(first.summary?.snapshot_id, async (readFiles) => {
      if ((await listing).recent.length === 0) await inStop(readFiles);
    });
    const [ahead, started] = await awaitAll([listing, starting]);
    const parent = await this.without(shell, ahead.snapshot, ahead.recent, signal);
    const last = parent === ahead.snapshot ? started : await read(parent ?? exact, inStop);
    // Listing the same files again would only make the stop longer.
    const isListed = last === started && ahead.problems.size === 0 && equalsParent(last);
    const saved = isListed ? ahead : await this.list(last, request, context);
    if (replaced !== undefined) await this.verifyReplaced(saved, replaced, shell, context);
    for (const made of new Set([ahead.snapshot, parent, last.summary?.snapshot_id]))
      if (made !== undefined && made !== saved.snapshot) await this.discard(made, signal);
    return { ...saved, added: ahead.added + (last.summary?.data_added_packed ?? 0) };
  }

  /** restic does not read the earlier data that a snapshot reuses, so it would not notice damage. */
  private async verify({ summary }: BackupOutput, shell: HelperShell, context: RunContext) {
    if (!this.verifiesData || summary === undefined) return;
    const { snapshot_id: snapshot, total_bytes_processed: bytes } = summary;
    await this.readAll({ snapshot, path: DATA_ROOT, bytes }, shell, context);
  }

  /** As `verify`, for the files that a restore is about to replace or delete. */
  private async verifyReplaced(
    { snapshot, contents }: SavedSnapshot,
    replaced: ReplacedFiles,
    shell: HelperShell,
    context: RunContext,
  ): Promise<void> {
    const helper = { repository: this.repository, shell };
    for (const { id, path, files } of replaced.take()) {
      const bytes = contents.find((content) => content.id === id)?.bytes;
      // A content that is missing makes the backup incomplete.
      if (bytes === undefined) continue;
      const folder = { snapshot, path, bytes, phase: `Verifying the data of ${this.ref.node}` };
      const isRead = files !== undefined && (await readSomeFiles(helper, folder, files, context));
      if (!isRead) await this.readAll(folder, shell, context);
    }
  }

  private readAll(
    folder: Omit<DataPath, 'repository'> & { bytes: number },
    shell: HelperShell,
    context: RunContext,
  ): Promise<void> {
    const { repository } = this;
    const at = { ...folder, phase: `Verifying the data of ${this.ref.node}` };
    const reading = isRemote(repository.place.address)
      ? readAllInHelper({ repository, shell }, at, context)
      : readAllHere(repository, at, context);
    return reading.catch(adviseRetry);
  }

  /** Returns a snapshot that lacks some files of another. Undefined if there is none. */
  private async without(
    shell: HelperShell,
    snapshot: string | undefined,
    patterns: readonly string[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    if (snapshot === undefined || patterns.length === 0) return snapshot;
    const { repository } = this;
    const target = { repository, shell, node: this.ref.node };
    const copy = await copyWithout(target, snapshot, patterns, signal);
    const all = [...(await listSnapshots(repository.place, signal))];
    const [found, other] = all.filter((id) => copy !== undefined && id.startsWith(copy));
    return other === undefined ? found : undefined;
  }

  /** Returns a snapshot that hides no write to any of the contents. */
  private exactParentOf({ contents }: SaveRequest): string | undefined {
    const ids = contents.map(({ id }) => id);
    const exact = this.earlier.filter((one) => ids.includes(one.id) && isExact(one));
    const hasAll = ({ snapshot }: DataContent) =>
      ids.every((id) => exact.some((one) => one.id === id && one.snapshot === snapshot));
    return exact.find(hasAll)?.snapshot;
  }

  /** The snapshot that is restored is exact too, if the comparison has found no hidden write in any content. */
  private comparedParentOf(
    { contents }: SaveRequest,
    compared: ReadonlyMap<string, ComparedPlace>,
  ): string | undefined {
    const isExactIn = (snapshot: string) =>
      contents.every(({ id, path }) => {
        const exactAt = compared.get(id)?.exactAt;
        return exactAt?.snapshot === snapshot && exactAt.path === path;
      });
    return this.earlier.map(({ snapshot }) => snapshot).find(isExactIn);
  }

  private read(shell: HelperShell, request: SaveRequest, context: RunContext) {
    const { repository, ref, tag, earlier } = this;
    const sizes = request.contents.map(
      ({ id }) => earlier.find((content) => content.id === id)?.bytes ?? NaN,
    );
    const expectedBytes = sizes.reduce((sum, bytes) => sum + bytes, 0) || 0;
    const target = { repository, node: ref.node, tag, shell, expectedBytes };
    return new HelperBackup(target, request, context).run();
  }

  /** The parent must have hidden no write. */
  private async list(output: BackupOutput, request: SaveRequest, context: RunContext) {
    const phase = `Listing the new data of ${this.ref.node}`;
    const total = output.summary?.total_files_processed ?? 0;
    const recent = new RecentFiles(() => output.flushedAt);
    let done = 0;
    const onEntry = (id: string, entry: DataEntry) => {
      request.onEntry?.(id, entry);
      recent.add(id, entry);
      if (entry.type === 'file' && done++ % 1000 === 0)
        context.progress({ phase, done, total, unit: 'records' });
    };
    const saved = await this.readBack(output, DATA_ROOT, { ...request, onEntry }, context.signal);
    for (const content of saved.contents) {
      if (recent.contents.has(content.id)) content.flushedAt = output.flushedAt;
      else content.quiet = true;
    }
    return { ...saved, recent: [...recent.patterns] };
  }

  async saveStream(id: string, bytes: AsyncIterable<Buffer>, signal: AbortSignal) {
    const path = `/${STREAM_NAME}`;
    const contents = [{ id, path }];
    const output = new BackupOutput(contents);
    let sent = 0;
    async function* counted() {
      for await (const chunk of bytes) {
        sent += chunk.length;
        yield chunk;
      }
    }
    const args = ['--stdin', `--stdin-filename=${STREAM_NAME}`, `--host=${this.ref.node}`];
    const options = { purpose: `store ${id} in`, input: counted(), signal };
    await this.repository.run(
      ['backup', '--force', `--tag=${this.tag}`, ...args],
      options,
      output.read,
    );
    const saved = await this.readBack(output, path, { contents }, signal);
    if (this.verifiesData)
      await readAllHere(
        this.repository,
        { ...saved, path, phase: '' },
        { signal, progress: () => undefined },
      ).catch(adviseRetry);
    const stored = saved.contents[0]?.bytes ?? 0;
    if (stored === sent) return saved;
    throw resticErrors.failed({ message: `restic stored ${stored} of ${sent} bytes of ${id}.` });
  }

  discard(snapshot: string, signal: AbortSignal): Promise<void> {
    const { address } = this.repository.place;
    return withFiles(address, (files) => files.remove(`snapshots/${snapshot}`, signal));
  }

  /** Lists a new snapshot from the repository, and compares it with what restic has reported. */
  private async readBack(
    { summary, problems, unread, flushedAt }: BackupOutput,
    root: string,
    { contents: wanted, onEntry }: Pick<SaveRequest, 'contents' | 'onEntry'>,
    signal: AbortSignal,
  ): Promise<SavedSnapshot> {
    const { name: repository, node } = this.ref;
    if (summary === undefined)
      throw resticErrors.failed({ message: `restic reported no snapshot for ${node}.` });
    const { snapshot_id: snapshot, backup_start: time, total_files_processed: reported } = summary;
    const ids = new Map(wanted.map(({ id, path }) => [path, id]));
    const contents: DataContent[] = [];
    for await (const entry of listEntries(this.repository, { snapshot, path: root }, signal)) {
      const { path } = entry;
      const id = ids.get(path);
      if (id !== undefined) contents.push({ id, repository, snapshot, path, time, ...NOTHING });
      const content = contents.at(-1);
      if (content === undefined || !`${path}/`.startsWith(`${content.path}/`)) continue;
      addEntry(content, entry);
      onEntry?.(content.id, entry);
    }
    const listed = contents.reduce((sum, { files }) => sum + files, 0);
    if (listed !== reported && problems.size === 0) {
      throw resticErrors.failed({
        message: `restic reported ${reported} files on ${node}, but its snapshot has ${listed}.`,
      });
    }
    for (const { id } of wanted) {
      if (!problems.has(id) && !contents.some((one) => one.id === id))
        problems.set(id, 'It is missing in the snapshot that restic made.');
    }
    const flush = { began: flushedAt, ended: Date.parse(time) };
    return { snapshot, contents, problems, unread, flush, added: summary.data_added_packed };
  }
}

/** A failed backup looks for damage, and the next one repairs it. */
function adviseRetry(error: unknown): never {
  if (!hasCode(error, 'restic.failed')) throw error;
  throw rewordError(error, () => ({
    next: 'Try again: that repairs damaged data in the repository.',
  }));
}

/** Any change counts for all folders above it. */
function equalsParent({ summary, hasErrors }: BackupOutput): boolean {
  if (summary === undefined || hasErrors) return false;
  return summary.dirs_unmodified > 0 && summary.dirs_new + summary.dirs_changed === 0;
}

function addEntry(content: DataContent, { type, size }: DataEntry): void {
  if (type === 'file') {
    content.files++;
    content.bytes += size;
  } else if (type === 'directory') content.directories++;
  else if (type === 'symlink') content.links++;
  else content.special++;
}
