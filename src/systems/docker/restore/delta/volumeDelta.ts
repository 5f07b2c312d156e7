import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { mainFileOf, relatedFiles } from '../../../../core/operations/replace/relatedFiles';
import { SERVER_FILES } from '../../../../core/protection/databaseFiles';
import {
  describeEntryDifferences,
  EntryStateReader,
  type EntryState,
} from '../../../../archives/tar/entryStates';
import { parentOf } from '../../data/folders/write/deleteEntries';

/** By paths with one character for each byte. The root's is empty. */
export type SavedEntries = ReadonlyMap<string, EntryState>;

/** What turns a volume into its backup. */
export interface VolumeDelta {
  /** The entries of the backup to write. */
  written: Set<string>;
  /** What is deleted before that: the outermost newer entries, and the files that shrink. */
  deleted: string[];
  /** All that is changed, and so has to be saved: whether each path is a folder. */
  changed: Map<string, boolean>;
}

/** What is left for the differences of all volumes. A comparison ends when it has used that up. */
export interface Allowance {
  paths: number;
  bytes: number;
}

const PLAIN_TYPES: readonly string[] = ['file', 'directory', 'symlink'];

/** The names of a file are written together, and so are the files of a database server. */
export function needsWholeVolume(path: string, { type }: Pick<EntryState, 'type'>): boolean {
  return type === 'hardlink' || SERVER_FILES.has(posix.basename(path));
}

/**
 * Compares every byte of a volume with its backup. Nothing may write to the volume.
 *
 * @param tar the engine's, of the whole volume
 * @returns undefined if the volume has to be saved and written as a whole
 * @throws `snapshot.truncated`
 */
export async function findDelta(
  saved: SavedEntries,
  tar: AsyncIterable<Buffer>,
  left: Allowance,
  onBytes: (bytes: number) => void,
): Promise<VolumeDelta | undefined> {
  const comparison = new DeltaComparison(saved, left);
  const reader = new EntryStateReader((path, state) => comparison.add(path, state), {
    what: 'The engine’s tar',
  });
  let bytes = 0;
  for await (const chunk of tar) {
    reader.push(chunk);
    if (comparison.isGivenUp) return undefined;
    onBytes((bytes += chunk.length));
  }
  reader.finish();
  return comparison.finish();
}

class DeltaComparison {
  isGivenUp = false;
  private readonly existing = new Set<string>();
  private readonly delta: VolumeDelta = { written: new Set(), deleted: [], changed: new Map() };

  constructor(
    private readonly saved: SavedEntries,
    private readonly left: Allowance,
  ) {}

  add(path: string, live: EntryState): void {
    const before = this.saved.get(path);
    this.existing.add(path);
    if (needsWholeVolume(path, live) || (before && before.type !== live.type))
      this.isGivenUp = true;
    if (before && describeEntryDifferences(before, live).length === 0) return;
    this.change(path, live.type, Math.max(live.size, before?.size ?? 0));
    if (before ? before.size < live.size : this.saved.has(parentOf(path)))
      this.delta.deleted.push(path);
  }

  finish(): VolumeDelta | undefined {
    const { saved, existing, delta } = this;
    for (const [path, { type, size }] of saved)
      if (!existing.has(path)) this.change(path, type, size);
    // Writing or deleting an entry changes the time of its folder.
    for (const folder of [...delta.changed.keys()].map(parentOf))
      this.change(folder, 'directory', 0);
    const isUsable = (path: string) =>
      // Docker 20.10 does not find another name when it is asked for it.
      isUtf8(Buffer.from(path, 'latin1')) &&
      !this.hasLogs(path) &&
      (saved.get(parentOf(path))?.type === 'directory' || !saved.has(path));
    // The mark of a half-restored volume names files, and going back has to end it.
    const hasFile = [...delta.changed.values()].includes(false);
    const isComplete = !this.isGivenUp && existing.has('') && saved.has('');
    return isComplete && hasFile && [...delta.changed.keys()].every(isUsable) ? delta : undefined;
  }

  /** A SQLite database and its logs go back together, also those of them that are equal. */
  private hasLogs(path: string): boolean {
    const isLog = (one: string) => mainFileOf(one) !== one;
    return relatedFiles(path).some(
      (one) => isLog(one) && (this.existing.has(one) || this.saved.has(one)),
    );
  }

  private change(path: string, type: EntryState['type'], bytes: number): void {
    const { left, delta } = this;
    if (this.isGivenUp || delta.changed.has(path)) return;
    delta.changed.set(path, type === 'directory');
    if (this.saved.has(path)) delta.written.add(path);
    left.paths--;
    left.bytes -= bytes;
    this.isGivenUp = left.paths < 0 || left.bytes < 0 || !PLAIN_TYPES.includes(type);
  }
}
