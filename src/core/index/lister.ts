import { CheckedWalk } from '../contents/checkedWalk';
import type { OpenDataReader } from '../contents/data/repositoryFiles';
import { ObjectRecords } from '../contents/objectRecords';
import type { EncryptedTempFile, RunContext, SnapshotChecker, SnapshotFormat } from '../ports';
import { type ListingTarget, listingWithData } from './dataListing';
import { type Listing, ListingBuilder } from './listing';

interface ListerOptions {
  /** The maximum number of objects to list. */
  limit?: number;
  /** Replaces the format's own. */
  checker?: SnapshotChecker;
}

/** An incremental backup can't be listed from its file alone. */
export class NeedsDataError extends Error {
  constructor() {
    super('The files of an incremental backup are read when a search or a comparison needs them.');
  }
}

/** Verifies a backup, and lists its objects for the index. It fails only where the checker does. */
export class Lister extends CheckedWalk {
  readonly #builder: ListingBuilder;

  /** @throws `core.unsupported` if the format has no walker */
  constructor(format: SnapshotFormat, { limit, checker }: ListerOptions = {}) {
    const builder = new ListingBuilder(limit);
    super(format, builder, checker);
    this.#builder = builder;
  }

  /**
   * Valid after `finish`, also after `destroy`.
   * @throws why an intact backup could not be listed, and `NeedsDataError`
   */
  listing(): Listing {
    if (this.failure !== undefined) throw this.failure;
    if (this.needsData) throw new NeedsDataError();
    return this.#builder.finish(this.summary.coverage);
  }

  /** Valid after `finish`. */
  get needsData(): boolean {
    return (this.summary.data?.contents.length ?? 0) > 0;
  }

  /** Replaces `listing` if the backup needs its data. */
  async listingWithData(
    tempFile: EncryptedTempFile,
    openData: OpenDataReader,
    target: ListingTarget | undefined,
    context: RunContext,
  ): Promise<Listing> {
    if (this.failure !== undefined) throw this.failure;
    // The builder already has the objects in the backup's file.
    const records = new ObjectRecords(tempFile, () => Promise.resolve());
    return listingWithData(
      records.contents(this.summary, openData),
      target,
      context,
      this.#builder,
    );
  }
}
