import { openContentsReader } from '../../core/contents/openReader';
import { coreErrors } from '../../core/errors';
import { listingOf } from '../../core/notes/listing';
import type { ListerPurpose } from '../../core/operations/clusterParts';
import type {
  ContentsReader,
  Lister,
  Listing,
  SnapshotChecker,
  SnapshotFormat,
  SnapshotReport,
} from '../../core/ports';
import { asError } from '../../core/util/catchErrors';
import { createTempFileSet } from '../state/encryptedTempFile';

/** Limits the memory that notes add to a backup or a verification. */
export const MAX_OBJECTS_ON_THE_WAY = 1_000_000;

/**
 * Returns the format's own lister, or one that uses its reader.
 *
 * @param scratch the folder for temporary files
 * @throws `core.unsupported`, `contents.noScratch`, unless the purpose is `verify` or `note`
 */
export async function openLister(
  format: SnapshotFormat,
  scratch: string,
  purpose: ListerPurpose,
  notedBlocks?: Uint8Array,
): Promise<Lister> {
  const limit = purpose === 'answer' ? undefined : MAX_OBJECTS_ON_THE_WAY;
  if (format.lister !== undefined) return format.lister(limit, notedBlocks);
  const { openTempFile, close } = createTempFileSet(scratch);
  const noValues = () => Promise.reject(new Error('A listing reads no values.'));
  const checker = purpose === 'verify' ? format.checker() : undefined;
  try {
    const reader = await openContentsReader(format, openTempFile(), noValues);
    return new ReaderLister(reader, checker, close, limit);
  } catch (error) {
    close();
    if (purpose === 'answer') throw error;
    return new ReaderLister(asError(error), checker, close, limit);
  }
}

/** Lists what a reader has indexed. */
class ReaderLister implements Lister {
  #listing: Listing | undefined;

  /** @param checker if there is one, it decides whether the backup is intact, and the reader may fail */
  constructor(
    private reader: ContentsReader | Error,
    private readonly checker: SnapshotChecker | undefined,
    private readonly close: () => void,
    private readonly limit: number | undefined,
  ) {}

  async push(chunk: Uint8Array): Promise<void> {
    await this.checker?.push(chunk);
    await this.#withReader((reader) => reader.push(chunk));
  }

  async finish(): Promise<SnapshotReport> {
    let report = await this.checker?.finish();
    await this.#withReader(async (reader) => {
      const own = await reader.finish();
      report ??= own;
      this.#listing = await listingOf(reader.contents(), undefined, this.limit);
    });
    return report ?? this.partial();
  }

  partial(): SnapshotReport | Promise<SnapshotReport> {
    const source = this.checker ?? this.reader;
    if (source instanceof Error) throw source;
    return source.partial();
  }

  listing(): Listing {
    if (this.#listing !== undefined) return this.#listing;
    if (this.reader instanceof Error) throw this.reader;
    throw coreErrors.unexpected({ message: 'The backup was not read to its end.' });
  }

  destroy(): void {
    this.checker?.destroy();
    if (!(this.reader instanceof Error)) this.reader.destroy();
    this.close();
  }

  async #withReader(work: (reader: ContentsReader) => Promise<void>): Promise<void> {
    const { reader } = this;
    if (reader instanceof Error) return;
    try {
      await work(reader);
    } catch (error) {
      if (this.checker === undefined) throw error;
      reader.destroy();
      this.reader = asError(error);
    }
  }
}
