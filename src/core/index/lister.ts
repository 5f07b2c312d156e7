import { CheckedWalk } from '../contents/checkedWalk';
import type { SnapshotChecker, SnapshotFormat } from '../ports';
import { ListingBuilder } from './listing';
import type { Listing } from './listing';

interface ListerOptions {
  /** The maximum number of objects to list. */
  limit?: number;
  /** Replaces the format's own. */
  checker?: SnapshotChecker;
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
   * @throws why an intact backup could not be listed
   */
  listing(): Listing {
    if (this.failure !== undefined) throw this.failure;
    return this.#builder.finish(this.summary.coverage);
  }
}
