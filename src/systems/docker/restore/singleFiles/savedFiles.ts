import { pathBytes, pathName } from '../../../../core/contents/pathName';
import type { ItemSelector } from '../../../../core/model';
import type { SnapshotReport } from '../../../../core/ports';
import { relatedFiles } from '../../../../core/operations/replace/relatedFiles';
import { DEFAULT_ENTRY_LIMITS } from '../../../shared/tar/entryChecker';
import { EntryStateReader, type EntryState } from '../../../shared/tar/entryStates';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import { assertContentUnchanged, buildRestoreSource } from '../../changes/source';
import { parentFolders } from '../../objects/folders/folder';

/** The chosen files of one volume, as stored in the backup. Paths have one character per byte. */
export interface SavedFiles {
  /** Chosen files and folders, and the folders above them, in the order of the tar. */
  files: Map<string, EntryState>;
  /** Files that were not chosen, but that chosen hard links point to. */
  origins: Map<string, EntryState>;
}

/** Allows devices in the archive, because the plan decides on each one separately. */
export const FILE_RESTORE_LIMITS = { ...DEFAULT_ENTRY_LIMITS, devices: true };

/** Returns the ID of a file or folder in a volume: its path as `ls` prints it. */
export function fileId(volume: string, path: string, isFolder: boolean): string {
  return `${volume}/${pathName(Buffer.from(path, 'latin1'))}${isFolder && path !== '' ? '/' : ''}`;
}

/** Which files of a volume are chosen by their paths. */
export class FileSelection {
  /** The paths without a trailing slash. The value is true if the path matches only a folder. */
  readonly paths = new Map<string, boolean>();
  private readonly above = new Set<string>();
  /** The names that belong with a chosen one, if they are files. */
  private readonly related = new Set<string>();

  /** @param volume the volume's ID */
  constructor(volume: string, only: readonly ItemSelector[] = []) {
    for (const { kind, name } of only) {
      const id = `${kind}/${name}`;
      if (!id.startsWith(`${volume}/`)) continue;
      const path = id.slice(volume.length + 1);
      const plain = path.replace(/\/$/, '');
      this.paths.set(plain, path.endsWith('/') && this.paths.get(plain) !== false);
      for (const folder of parentFolders(plain)) this.above.add(folder);
      if (path !== '' && path === plain)
        for (const one of relatedFiles(path)) this.related.add(one);
    }
  }

  get withRelated(): string[] {
    return [...new Set([...this.paths.keys(), ...this.related])];
  }

  /** With one character for each byte. */
  get rawPaths(): string[] {
    return this.withRelated.map((path) => pathBytes(path).toString('latin1'));
  }

  /** Whether an entry is chosen, or is a folder above a chosen one. */
  has(raw: string, isFolder: boolean): boolean {
    const path = pathName(Buffer.from(raw, 'latin1'));
    if (this.paths.has('') || (!isFolder && this.related.has(path))) return true;
    const isFolderOnly = this.paths.get(path);
    if (isFolderOnly === false || (isFolder && (isFolderOnly === true || this.above.has(path))))
      return true;
    return parentFolders(path).some((folder) => this.paths.has(folder));
  }
}

/**
 * Reads the states of the chosen files from a backup, by volume ID. It reads them a second time if a
 * chosen hard link points to a file that was not chosen.
 *
 * @throws `snapshot.*`, `core.planChanged`
 */
export async function readSavedFiles(
  backup: SavedBackup,
  content: SnapshotReport,
  only: readonly ItemSelector[] | undefined,
): Promise<Map<string, SavedFiles>> {
  const found = await readStates(backup, content, only, (volume) => {
    const selection = new FileSelection(volume, only);
    return selection.paths.size === 0
      ? undefined
      : (path, isFolder) => selection.has(path, isFolder);
  });
  const saved = new Map([...found].map(([id, files]) => [id, { files, origins: new Map() }]));
  const missing = new Map([...found].map(([id, files]) => [id, missingOrigins(files)]));
  if ([...missing.values()].every(({ size }) => size === 0)) return saved;
  const origins = await readStates(backup, content, only, (volume) => {
    const wanted = missing.get(volume);
    return wanted && ((path) => wanted.has(path));
  });
  for (const [id, files] of origins)
    saved.set(id, { files: found.get(id) ?? files, origins: files });
  return saved;
}

function missingOrigins(files: ReadonlyMap<string, EntryState>): Set<string> {
  const links = [...files.values()].filter(({ type }) => type === 'hardlink');
  return new Set(links.map(({ link }) => link).filter((path) => !files.has(path)));
}

type PathFilter = (path: string, isFolder: boolean) => boolean;

async function readStates(
  backup: SavedBackup,
  content: SnapshotReport,
  only: readonly ItemSelector[] | undefined,
  filterFor: (volume: string) => PathFilter | undefined,
): Promise<Map<string, Map<string, EntryState>>> {
  const found = new Map<string, Map<string, EntryState>>();
  let source: ReturnType<typeof buildRestoreSource> | undefined;
  await backup.walk({
    paths: (id) => new FileSelection(id, only).rawPaths,
    limits: FILE_RESTORE_LIMITS,
    head(head) {
      source = buildRestoreSource(head, content);
    },
    content(folder) {
      const [volume, checked] =
        [...(source?.contents ?? [])].find(([, one]) => one.folder === folder) ?? [];
      const isWanted = volume === undefined ? undefined : filterFor(volume);
      if (volume === undefined || isWanted === undefined) return undefined;
      const files = new Map<string, EntryState>();
      const states = new EntryStateReader((path, state) => files.set(path, state), {
        what: `The content of ${volume}`,
        isWanted: (path, { type }) => isWanted(path, type === 'directory'),
      });
      return {
        write: (chunk) => states.push(chunk),
        end: (summary) => {
          assertContentUnchanged(volume, summary, checked);
          found.set(volume, files);
        },
      };
    },
  });
  return found;
}
