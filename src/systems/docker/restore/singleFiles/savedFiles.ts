import {
  parentFolders,
  type RawName,
  rawToShown,
  type ShownPath,
  shownToRaw,
} from '../../../../core/util/fileName';
import type { ItemSelector } from '../../../../core/model/model';
import { relatedFiles } from '../../../../core/operations/replace/relatedFiles';
import type { EntryState } from '../../../../archives/tar/entryStates';
import { type WantedEntries, readSavedEntries } from '../../changes/savedEntries';
import type { EntrySelection } from '../../data/entryListings';
import type { KeptSelections } from '../../data/keptSelections';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';

/** The chosen files of one volume, as stored in the backup. */
export interface SavedFiles {
  /** Chosen files and folders, and the folders above them, in the order of the tar. */
  files: Map<RawName, EntryState>;
  /** Files that were not chosen, but that chosen hard links point to. */
  origins: Map<RawName, EntryState>;
}

/** Returns the ID of a file or folder in a volume: its path as `ls` prints it. */
export function fileId(volume: string, path: RawName, isFolder: boolean): ShownPath {
  return `${volume}/${rawToShown(path)}${isFolder && path !== '' ? '/' : ''}`;
}

/** Which files of a volume are chosen by their paths. */
export class FileSelection implements EntrySelection {
  /** The paths without a trailing slash. The value is true if the path matches only a folder. */
  readonly paths = new Map<ShownPath, boolean>();
  private readonly above = new Set<ShownPath>();
  /** The names that belong with a chosen one, if they are files. */
  private readonly related = new Set<ShownPath>();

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
        for (const related of relatedFiles(shownToRaw(path))) this.related.add(rawToShown(related));
    }
  }

  get key(): string {
    return JSON.stringify([...this.paths]);
  }

  get withRelated(): ShownPath[] {
    return [...new Set([...this.paths.keys(), ...this.related])];
  }

  get rawPaths(): RawName[] {
    return this.withRelated.map(shownToRaw);
  }

  /** Whether an entry is chosen, or is a folder above a chosen one. */
  has(raw: RawName, isFolder: boolean): boolean {
    const path = rawToShown(raw);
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
  volumes: Iterable<string>,
  only: readonly ItemSelector[] | undefined,
  kept: KeptSelections,
): Promise<Map<string, SavedFiles>> {
  const saved = new Map<string, SavedFiles>();
  const chosen = new Map<string, WantedEntries>();
  for (const id of volumes) {
    const selection = new FileSelection(id, only);
    if (selection.paths.size === 0) continue;
    const files = new Map<RawName, EntryState>();
    saved.set(id, { files, origins: new Map() });
    chosen.set(id, {
      selection,
      paths: selection.rawPaths,
      kept,
      onEntry: (path, state) => files.set(path, state),
    });
  }
  await readSavedEntries(backup, chosen);
  const linked = new Map<string, WantedEntries>();
  for (const [id, { files, origins }] of saved) {
    const missing = missingOrigins(files);
    if (missing.size === 0) continue;
    linked.set(id, {
      ...chosen.get(id),
      kept: undefined,
      selection: { key: JSON.stringify([...missing]), has: (path) => missing.has(path) },
      onEntry: (path, state) => origins.set(path, state),
    });
  }
  await readSavedEntries(backup, linked);
  return saved;
}

function missingOrigins(files: ReadonlyMap<RawName, EntryState>): Set<RawName> {
  const links = [...files.values()].filter(({ type }) => type === 'hardlink');
  return new Set(links.map(({ link }) => link).filter((path) => !files.has(path)));
}
