import type {
  ContentsReader,
  FileListener,
  Lister,
  ListerOptions,
  ReadPlainRanges,
  EncryptedTempFile,
} from './contents';
import type { Inspector, KeysQuery, KnownFile, TextsReader } from './inspect';
import type { SnapshotChecker } from './snapshot';

export interface SnapshotFormat {
  id: string;
  title: string;
  /** This format is only a default. The real one is detected from the bytes. */
  byBytes?: boolean;
  checker(): SnapshotChecker;
  /**
   * A faster checker that trusts the checksums inside the backup. Use it only for bytes that are compared with a
   * checksum from a full verification. Absent if it would save nothing.
   */
  unchangedChecker?: () => SnapshotChecker;
  /** Reads a backup for its page and for `inspect`. Without it, they show what the checker counts. */
  inspector?(file: KnownFile, keys?: KeysQuery): Promise<Inspector>;
  /** The format has keys that `inspect` can add up. */
  keyed?: boolean;
  /** Reads the texts of the backup's objects, if it has any. */
  texts?(): Promise<TextsReader>;
  /**
   * Indexes a backup's contents, if the format allows that.
   * @param plain reads data that is not extracted from the backup
   */
  reader?(
    tempFile: EncryptedTempFile,
    plain: ReadPlainRanges,
    files?: FileListener,
  ): Promise<ContentsReader>;
  /** Lists the same objects as `reader`, faster and without a temporary file. A format has both or neither. */
  lister?: ((options: ListerOptions) => Promise<Lister>) | undefined;
}
