import type { SnapshotChecker, SnapshotReport } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { identityOf } from '../../shared/raft/meta';
import { SEALED_SUMS } from '../../shared/raft/product';
import { RaftReader } from '../../shared/raft/reader';
import { needsOf } from '../needs';
import type { EntryList } from './entryList';
import { EntrySummary } from './entrySummary';
import { type EntryListener, EntryWalker } from './entryWalker';
import { verifyErrors } from '../../../core/operations/verifySource';

/** Verifies a snapshot as far as that is possible without keys. */
export class VaultChecker implements SnapshotChecker {
  readonly #summary = new EntrySummary();
  readonly #reader = new RaftReader({
    product: 'vault',
    // Vault writes it last, after it has sent status 200. A server can crash on a snapshot without it.
    furtherMembers: [SEALED_SUMS],
    walker: () =>
      new EntryWalker((key, size, value) => {
        this.#summary.add(key, size, value);
        this.list?.add(key, size);
        this.onEntry?.(key, size, value);
      }),
  });
  #result: Promise<SnapshotReport> | undefined;

  constructor(
    readonly list?: EntryList,
    private readonly onEntry?: EntryListener,
  ) {}

  push(chunk: Uint8Array): Promise<void> {
    return this.#reader.push(chunk);
  }

  finish(): Promise<SnapshotReport> {
    return (this.#result ??= this.#reader.finish().then(() => {
      const { notUnderstood } = this.#reader;
      const missing = notUnderstood === undefined ? this.#summary.missingEntry() : undefined;
      if (missing !== undefined) {
        throw verifyErrors.unusable({
          message: `The snapshot lacks ${missing}, so no key can unseal it.`,
          next: 'Use an earlier backup. If the snapshot is new, the cluster has lost this entry: do not restart or seal a server. Copy the secrets that are newer than the last backup, then restore that backup with --no-safety-backup.',
        });
      }
      return {
        ...this.partial(),
        ...(notUnderstood !== undefined && { counts: {}, notUnderstood }),
      };
    }));
  }

  partial(): SnapshotReport {
    const { meta, packedAt, bytes } = this.#reader;
    const facts = this.#summary.facts();
    return {
      format: 'vault',
      identity: { ...(meta && identityOf(meta)), ...defined({ time: packedAt?.toISOString() }) },
      servers: meta?.servers ?? [],
      stats: this.#summary.stats(),
      totalSize: bytes.walked,
      counts: this.#summary.counts(),
      facts: defined(facts),
      needs: needsOf(facts),
      contentBytes: bytes.taken,
    };
  }

  destroy(): void {
    this.#reader.destroy();
  }
}
