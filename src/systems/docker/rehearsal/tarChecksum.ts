import { EntryStateReader } from '../../../archives/tar/entryStates';
import type { Definition } from '../archive/layout';
import { isSingleFile } from '../objects/folders/folder';
import { EntriesChecksum } from '../restore/contents/compareRoots';

/** A checksum of what each engine gives back of a place's tar. */
export class TarChecksum {
  private readonly entries: EntriesChecksum;
  private readonly reader: EntryStateReader;

  constructor(place: Definition) {
    this.entries = new EntriesChecksum({
      type: isSingleFile(place) ? 'file' : 'folder',
      keepsPaths: true,
      nested: [],
      // A rootless engine skips devices.
      isKept: (_name, { type }) => type === 'character' || type === 'block',
    });
    this.reader = new EntryStateReader(
      // A link from a Mac has a mode, which Linux can't set.
      (name, state) =>
        this.entries.add(name, state.type === 'symlink' ? { ...state, mode: 0 } : state),
      {
        what: `The tar of ${place.id}`,
        isWanted: (name, entry) => this.entries.begin(name, entry),
      },
    );
  }

  push(chunk: Buffer): void {
    this.reader.push(chunk);
  }

  /** @throws `snapshot.truncated` */
  finish(): bigint {
    this.reader.finish();
    return this.entries.sum;
  }
}
