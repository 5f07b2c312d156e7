import * as z from 'zod';
import {
  childName,
  concatRaw,
  EMPTY_NAME,
  parentFolders,
  parentName,
  type RawName,
  rawToText,
  rawToUrl,
  textToRaw,
} from '../../../../core/util/fileName';
import { hasCode, throwIfCancelled } from '../../../../core/errors';
import { fixedPauses, retry } from '../../../../core/util/retry';
import { mainFileOf } from '../../../../core/operations/replace/relatedFiles';
import { HELPER_MOUNT } from '../../helperContainers/helperContainers';
import type { DockerEngine } from '../../engine/engine';
import type { HttpReply } from '../../../shared/http/reply';
import { unlessNotFound } from '../../engine/errors';
import { EntryStateReader, type EntryState } from '../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { costOf, folderBudgets, foldersAbove } from '../../data/folderBudgets';
import type { SavedFiles } from './savedFiles';

/** The current state of a file. */
export interface LiveFile extends EntryState {
  /** The same for all hard links of a file that were read together. Undefined if unknown. */
  inode: string | undefined;
}

/** The current state of the chosen paths of a volume. */
export interface LiveFiles {
  files: ReadonlyMap<RawName, LiveFile>;
  /** The size of each folder at a path where the backup has a non-folder. */
  inFolders: ReadonlyMap<RawName, { files: number; bytes: number }>;
  /** Counts the files in a folder that the backup lacks. */
  filesBelow(folder: RawName): number;
}

const statSchema = z.looseObject({ mode: z.number(), size: z.number() });

/** The maximum number of hard link targets to look up one by one. Beyond that, each link becomes a separate file. */
const MAX_LINK_TARGETS = 1000;
/** The maximum number of attempts to read a folder. The engine cuts off the tar if a file shrinks meanwhile. */
const MAX_ATTEMPTS = 3;

/** The state of a path above the chosen ones, of which only the type matters. */
function inspected(type: EntryState['type'], size: number): LiveFile {
  const rest = {
    mode: 0,
    uid: 0,
    gid: 0,
    sum: '',
    time: 0,
    link: EMPTY_NAME,
    device: '',
    attributes: '',
  };
  return { type, size, ...rest, inode: undefined };
}

interface ReadOptions {
  /** A parent folder to read instead of the path itself. */
  folder?: RawName;
  /** Limits the read to some entries. It throws to end the transfer. */
  includes?: (path: RawName, entry: TarEntry) => boolean;
}

/** The files of one volume, reached through a container that is never started. */
export class VolumeFiles {
  private readonly files = new Map<RawName, LiveFile>();
  private readonly inFolders = new Map<RawName, { files: number; bytes: number }>();
  private readonly missingFolders = new Set<RawName>();
  /** By the paths that the backup lacks. */
  private fileCounts = new Map<RawName, number>();

  constructor(
    private readonly engine: DockerEngine,
    private readonly container: string,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Reads the existing files, and those that the chosen hard links point to.
   *
   * @param chosen the chosen paths, without a trailing slash
   * @param lacking further paths to report, which the backup lacks
   * @throws the engine's error
   */
  async readCurrent(
    { files, origins }: SavedFiles,
    chosen: readonly RawName[],
    lacking: readonly RawName[] = [],
  ): Promise<LiveFiles> {
    this.fileCounts = new Map(lacking.map((path) => [path, 0]));
    this.files.clear();
    this.inFolders.clear();
    this.missingFolders.clear();
    const first = origins.size > MAX_LINK_TARGETS ? [] : [...origins];
    const saved = new Map([...first, ...files]);
    const roots = [...new Set([...chosen, ...first.map(([path]) => path)])].sort();
    const rootSet = new Set(roots);
    const isCovered = (path: RawName) =>
      (path !== '' && rootSet.has(EMPTY_NAME)) ||
      parentFolders(path).some((folder) => rootSet.has(folder));
    const unread = new Set(roots.filter((path) => !isCovered(path)));
    const budgets = folderBudgets(unread);
    for (const root of unread) {
      // Go from the top down: nothing exists below a non-folder.
      for (const folder of foldersAbove(root)) {
        if (folder !== '' && !(await this.isFolder(folder))) unread.delete(root);
        const budget = budgets.get(folder);
        if (budget !== undefined && unread.has(root)) {
          budgets.delete(folder);
          await this.readTogether(folder, { unread, budget }, saved);
        }
        if (!unread.has(root)) break;
      }
      if (unread.delete(root)) await this.readAll(root, saved);
    }
    const { fileCounts } = this;
    const filesBelow = (folder: RawName) => fileCounts.get(folder) ?? 0;
    return { files: this.files, inFolders: this.inFolders, filesBelow };
  }

  async exists(path: RawName): Promise<boolean> {
    const reply = await this.open(path);
    reply?.body.destroy();
    return reply !== undefined;
  }

  private async isFolder(path: RawName): Promise<boolean> {
    if (!this.files.has(path) && !this.missingFolders.has(path)) await this.statFolder(path);
    if (!this.files.has(path)) this.missingFolders.add(path);
    return this.files.get(path)?.type === 'directory';
  }

  /** Reads the type of the entry at a folder's path, without its contents. */
  private async statFolder(path: RawName): Promise<void> {
    const reply = await this.open(path);
    if (reply === undefined) return;
    reply.body.destroy();
    // Go's FileMode, in the JSON of a header (moby api/types/container, PathStat).
    const stat = Buffer.from(reply.headers['x-docker-container-path-stat'] ?? '', 'base64');
    const { mode, size } = statSchema.parse(JSON.parse(stat.toString()));
    const hasBit = (bit: number) => Math.floor(mode / 2 ** bit) % 2 === 1;
    const type = hasBit(31) ? 'directory' : hasBit(27) ? 'symlink' : 'file';
    this.files.set(path, inspected(type, size));
  }

  /** Reads the unread paths below a folder with one request, and takes those that it has settled out of `unread`. */
  private async readTogether(
    folder: RawName,
    { unread, budget }: { unread: Set<RawName>; budget: number },
    saved: ReadonlyMap<RawName, EntryState>,
  ): Promise<void> {
    const roots = new Set(
      [...unread].filter((path) => folder === '' || path.startsWith(`${folder}/`)),
    );
    const above = new Set([...roots].flatMap(parentFolders));
    const nonFolders: RawName[] = [];
    const countsBefore = new Map(this.fileCounts);
    let left = budget;
    const includes = (path: RawName, entry: TarEntry) => {
      if (roots.has(path)) return true;
      // What is in a chosen folder counts too, because it is read again if this request is given up.
      left -= costOf(entry);
      if (left < 0) throw new Error('The folder has too much else.');
      if (above.has(path) && entry.type !== 'directory') nonFolders.push(path);
      else if (above.has(path)) this.files.set(path, inspected('directory', 0));
      return parentFolders(path).some((one) => roots.has(one));
    };
    let unresolvedLinks: RawName[];
    try {
      unresolvedLinks = await this.read(folder, saved, { includes });
    } catch {
      // Also another file can be the cause, e.g. by shrinking. A lasting failure shows when the paths are read alone.
      throwIfCancelled(this.signal);
      this.fileCounts = countsBefore;
      for (const path of roots)
        if ((this.files.get(path)?.type ?? 'directory') !== 'directory') unread.delete(path);
      return;
    }
    for (const path of roots) unread.delete(path);
    for (const path of unresolvedLinks) await this.readAll(path, saved);
    for (const path of nonFolders) await this.statFolder(path);
  }

  private async readAll(root: RawName, saved: ReadonlyMap<RawName, EntryState>): Promise<void> {
    const read = async () => {
      const unresolvedLinks = await this.read(root, saved);
      // These links point to files outside the backup or the folder. Requested alone, each is returned as a file.
      for (const path of unresolvedLinks) await this.read(path, saved);
    };
    const isCut = (error: unknown) => hasCode(error, 'snapshot.truncated');
    await retry(read, fixedPauses(isCut, { attempts: MAX_ATTEMPTS, pauseMs: 0 }));
  }

  /** @returns the hard links whose targets were not recorded */
  private async read(
    root: RawName,
    saved: ReadonlyMap<RawName, EntryState>,
    { folder, includes }: ReadOptions = {},
  ): Promise<RawName[]> {
    const reply = await this.open(folder === undefined ? root : concatRaw(folder, '/.'));
    if (reply === undefined) return [];
    const { body } = reply;
    const seen = { entries: 0 };
    const links: [RawName, EntryState][] = [];
    let blockingFolder: RawName | undefined;
    const toVolumePath = (path: RawName) => {
      if (folder !== undefined) return childName(folder, path);
      // The engine prefixes all names with the last segment of the requested path.
      const slash = path.indexOf('/');
      const rest = slash < 0 ? EMPTY_NAME : path.slice(slash + 1);
      return rest === '' ? root : childName(root, rest);
    };
    const states = new EntryStateReader(
      (name, state) => {
        const path = toVolumePath(name);
        if (state.type === 'hardlink')
          links.push([path, { ...state, link: toVolumePath(state.link) }]);
        else this.files.set(path, { ...state, inode: `${root}\0${path}` });
      },
      {
        what: `The folder /${rawToText(root)} of the volume`,
        isWanted: (name, entry) => {
          const { type, size } = entry;
          const path = toVolumePath(name);
          seen.entries++;
          if (includes?.(path, entry) === false) return false;
          // A file outside `root` may be the target of a hard link.
          if (path !== root && root !== '' && !path.startsWith(`${root}/`)) return type === 'file';
          const before = saved.get(path);
          if (blockingFolder !== undefined && path.startsWith(`${blockingFolder}/`)) {
            const inside = this.inFolders.get(blockingFolder) ?? { files: 0, bytes: 0 };
            const isFile = type !== 'directory';
            const bytes = inside.bytes + size;
            this.inFolders.set(blockingFolder, { files: inside.files + (isFile ? 1 : 0), bytes });
          } else if (type === 'directory' && before && before.type !== 'directory') {
            blockingFolder = path;
            this.inFolders.set(path, { files: 0, bytes: 0 });
          }
          if (type !== 'directory') this.countInLackingFolders(path);
          return before !== undefined || saved.has(mainFileOf(path)) || this.fileCounts.has(path);
        },
      },
    );
    try {
      for await (const chunk of body as AsyncIterable<Buffer>) states.push(chunk);
      states.finish();
    } finally {
      body.destroy();
    }
    // Engine 20.10 can't find names that are not UTF-8, and returns an empty tar.
    if (seen.entries === 0 && folder === undefined) {
      if (includes) throw new Error('The engine did not find the folder.');
      return this.read(root, saved, { folder: parentName(root) });
    }
    const unresolvedLinks: RawName[] = [];
    for (const [path, { link }] of links) {
      const first = this.files.get(link);
      if (first === undefined) unresolvedLinks.push(path);
      else this.files.set(path, first);
    }
    return unresolvedLinks;
  }

  private countInLackingFolders(file: RawName): void {
    const { fileCounts } = this;
    if (fileCounts.size === 0) return;
    for (const folder of parentFolders(file)) {
      const count = fileCounts.get(folder);
      if (count !== undefined) fileCounts.set(folder, count + 1);
    }
  }

  /** Requests a path's tar. Returns undefined if the path does not exist. */
  private async open(path: RawName): Promise<HttpReply | undefined> {
    const full = concatRaw(textToRaw(`/${HELPER_MOUNT}/`), path)
      .replace(/\/+/g, '/')
      .replace(/\/$/, '');
    const request = { purpose: 'look at files of a volume', signal: this.signal };
    const url = `/containers/${this.container}/archive?path=${rawToUrl(full)}`;
    return unlessNotFound(this.engine.stream(url, request));
  }
}
