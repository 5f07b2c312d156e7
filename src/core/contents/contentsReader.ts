import { isClusterBackupError } from '../errors';
import type { Contents, EncryptedTempFile, ReadPlainRanges, SnapshotFormat } from '../ports';
import { CheckedWalk } from './checkedWalk';
import type { OpenDataReader } from './data/repositoryFiles';
import { ObjectRecords, type RecordOptions } from './objectRecords';

/** Verifies a backup, and makes its objects a tree to browse. */
export class ContentsReader extends CheckedWalk {
  readonly #records: ObjectRecords;

  /**
   * @param plain reads the backup's files later
   * @throws `core.unsupported` if the format has no walker
   */
  constructor(
    format: SnapshotFormat,
    tempFile: EncryptedTempFile,
    plain: ReadPlainRanges,
    options?: RecordOptions,
  ) {
    const records = new ObjectRecords(tempFile, plain, options);
    super(format, records);
    this.#records = records;
  }

  /**
   * Call it after the last bytes. The tree is valid while the temporary file is open. For a damaged backup, it has what
   * could be read.
   *
   * @param openData is called when the files of an incremental backup are first listed
   * @throws `contents.*`, and why an intact backup could not be walked
   */
  async contents(openData?: OpenDataReader): Promise<Contents> {
    await this.endWalk();
    const { failure } = this;
    const isLimit = isClusterBackupError(failure) && failure.code.startsWith('contents.');
    if (failure !== undefined && (this.isIntact || isLimit)) throw failure;
    return this.#records.contents(this.summary, openData);
  }

  /** The objects that were found, which need not be all. Call it after `finish`. */
  readablePart(): Contents {
    return this.#records.contents(this.summary);
  }
}
