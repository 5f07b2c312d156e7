import { isUtf8 } from 'node:buffer';
import { EMPTY_NAME, parentName, type RawName, rawToBytes } from '../../../../core/util/fileName';
import {
  describeEntryDifferences,
  EntryStateReader,
  type EntryState,
} from '../../../../archives/tar/entryStates';
import type { VolumeComparison, VolumeDelta } from '../../cluster/preparation';

/** The root's path is empty. */
type SavedEntries = ReadonlyMap<RawName, EntryState>;

/** Beyond these, the volume is emptied and written as a whole. */
interface Limits {
  deletions: number;
  writtenBytes: number;
}

/** Compares every byte of a volume with its backup, because a tar has no ctime that could tell what is unchanged. */
export class DeltaFinder implements VolumeComparison {
  delta: VolumeDelta | undefined;

  constructor(
    readonly contentId: string,
    private readonly saved: SavedEntries,
    private readonly limits: Limits,
  ) {}

  async *observe(tar: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    this.delta = undefined;
    const differences = new Differences(this.saved, this.limits);
    for await (const chunk of tar) {
      differences.push(chunk);
      yield chunk;
    }
    this.delta = differences.finish();
  }
}

/** Those that one read of the volume shows. */
class Differences {
  private isGivenUp = false;
  private writtenBytes = 0;
  private readonly unseen: Set<RawName>;
  private readonly delta: VolumeDelta = { written: new Set(), deleted: [] };
  private readonly reader = new EntryStateReader((path, state) => this.add(path, state), {
    what: 'The engine’s tar',
  });

  constructor(
    private readonly saved: SavedEntries,
    private readonly limits: Limits,
  ) {
    this.unseen = new Set(saved.keys());
  }

  push(chunk: Buffer): void {
    this.read(() => this.reader.push(chunk));
  }

  finish(): VolumeDelta | undefined {
    this.read(() => this.reader.finish());
    if (this.unseen.has(EMPTY_NAME)) return undefined;
    for (const path of this.unseen) this.write(path);
    const { written, deleted } = this.delta;
    // Writing or deleting an entry changes the time of its folder.
    for (const folder of [EMPTY_NAME, ...[...written, ...deleted].map(parentName)]) {
      if (this.saved.get(folder)?.type !== 'directory') return undefined;
      written.add(folder);
    }
    return this.isGivenUp ? undefined : this.delta;
  }

  /** The safety backup reports a damaged tar, or reads the volume again. */
  private read(step: () => void): void {
    try {
      if (!this.isGivenUp) step();
    } catch {
      this.isGivenUp = true;
    }
  }

  private add(path: RawName, live: EntryState): void {
    const before = this.saved.get(path);
    this.unseen.delete(path);
    // Writing one name of a file would leave the old bytes under its others.
    if (live.type === 'hardlink' || (before && before.type !== live.type)) this.isGivenUp = true;
    if (before === undefined) {
      if (this.saved.has(parentName(path))) this.delete(path);
    } else if (describeEntryDifferences(before, live).length > 0) {
      this.write(path);
      // Its space may be needed for a file that comes earlier.
      if (before.size < live.size) this.delete(path);
    }
  }

  private write(path: RawName): void {
    const state = this.saved.get(path);
    this.delta.written.add(path);
    this.writtenBytes += state?.size ?? 0;
    if (state?.type === 'hardlink' || this.writtenBytes > this.limits.writtenBytes)
      this.isGivenUp = true;
  }

  private delete(path: RawName): void {
    const count = this.delta.deleted.push(path);
    // Docker 20.10 does not find another name when it is asked whether that is gone.
    if (count > this.limits.deletions || !isUtf8(rawToBytes(path))) this.isGivenUp = true;
  }
}
