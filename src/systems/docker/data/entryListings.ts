import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { RawName } from '../../../core/util/fileName';
import type { FileListings } from '../../../core/model/plan';
import { EntryStateReader, type EntryState } from '../../../archives/tar/entryStates';
import type { ContentSink } from '../archive/walkArchive';

const BATCH_ENTRIES = 1000;
/** Enough for about 100,000 files. A plan carries its listings to other processes and machines. */
const MAX_CHARACTERS = 6 << 20;

type Entry = [path: RawName, state: EntryState];

/** Some entries of a content. */
export interface EntrySelection {
  /** Equal keys select the same entries. */
  key: string;
  has(path: RawName, isFolder: boolean): boolean;
}

export const ALL_ENTRIES: EntrySelection = { key: 'all', has: () => true };

/** The entries that were read from a backup. They are found by their content's checksum, so they can't be outdated. */
export class EntryListings {
  readonly kept: Record<string, readonly string[]>;
  #characters: number;

  constructor(earlier: FileListings = {}) {
    this.kept = { ...earlier };
    this.#characters = Object.values(earlier)
      .flat()
      .reduce((sum, { length }) => sum + length, 0);
  }

  /** Nothing more is kept. */
  get isFull(): boolean {
    return this.#characters > MAX_CHARACTERS;
  }

  find(sha256: string | undefined, { key }: EntrySelection): Iterable<Entry> | undefined {
    const batches = this.kept[`${sha256 ?? ''} ${key}`];
    return batches && unpacked(batches);
  }

  /** Returns a sink that reads the selected entries of a content, and keeps them if they all fit. */
  record(id: string, selection: EntrySelection, onEntry?: (...entry: Entry) => void): ContentSink {
    const batches: string[] = [];
    const entries: Entry[] = [];
    const pack = () => {
      const batch = deflateRawSync(JSON.stringify(entries.splice(0)), { level: 1 }).toString(
        'base64',
      );
      this.#characters += batch.length;
      batches.push(batch);
    };
    const reader = new EntryStateReader(
      (path, state) => {
        onEntry?.(path, state);
        if (!this.isFull && entries.push([path, state]) === BATCH_ENTRIES) pack();
      },
      {
        what: `The content of ${id}`,
        isWanted: (path, { type }) => selection.has(path, type === 'directory'),
      },
    );
    return {
      write: (chunk) => reader.push(chunk),
      end: ({ sha256 }) => {
        pack();
        if (!this.isFull) this.kept[`${sha256} ${selection.key}`] = batches;
      },
    };
  }
}

function* unpacked(batches: readonly string[]): Generator<Entry> {
  for (const batch of batches)
    yield* JSON.parse(String(inflateRawSync(Buffer.from(batch, 'base64')))) as Entry[];
}
