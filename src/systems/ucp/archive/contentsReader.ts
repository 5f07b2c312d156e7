import { ObjectRecords } from '../../../core/contents/objectRecords';
import { ListingBuilder } from '../../../core/index/listing';
import type {
  Contents,
  ContentsReader,
  FileListener,
  Lister,
  ListerOptions,
  Listing,
  SnapshotChecker,
  ReadPlainRanges,
  EncryptedTempFile,
  SnapshotReport,
} from '../../../core/ports';
import { TarFileIndexer } from '../../shared/tar/fileIndexer';
import { UcpChecker } from './checker';

/** Verifies a backup of UCP or MKE, and passes its bytes to an indexer of files. */
class UcpIndexer implements SnapshotChecker {
  private readonly checker = new UcpChecker();
  /** Chunks that arrived before the checker detected the file type. */
  private pendingChunks: Buffer[] = [];

  constructor(private readonly index: (bytes: Buffer) => void) {}

  async push(chunk: Uint8Array): Promise<void> {
    const check = this.checker.push(chunk);
    try {
      this.indexChunk(chunk);
    } catch (error) {
      // Prefer the checker's error, which is more precise.
      await check;
      throw error;
    }
    await check;
  }

  finish(): Promise<SnapshotReport> {
    return this.checker.finish();
  }

  partial(): SnapshotReport {
    return this.checker.partial();
  }

  destroy(): void {
    this.checker.destroy();
  }

  private indexChunk(chunk: Uint8Array): void {
    if (this.checker.detectedType === undefined) {
      this.pendingChunks.push(Buffer.from(chunk));
      return;
    }
    for (const bytes of this.pendingChunks.splice(0)) this.index(bytes);
    this.index(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
  }
}

/** Indexes a backup so that its volumes can be browsed by path. The files are not extracted. */
export class UcpContentsReader extends UcpIndexer implements ContentsReader {
  private readonly records: ObjectRecords;
  private readonly files: TarFileIndexer;

  /** @param plain reads the backup's bytes again */
  constructor(
    tempFile: EncryptedTempFile,
    private readonly plain: ReadPlainRanges,
    listener?: FileListener,
  ) {
    super((bytes) => this.files.push(bytes));
    this.records = new ObjectRecords(tempFile);
    this.files = new TarFileIndexer(
      (path, record) => this.records.add(path, record),
      'The backup',
      '',
      listener,
    );
  }

  contents(): Contents {
    this.files.finish();
    return this.records.contents(this.plain);
  }
}

export class UcpLister extends UcpIndexer implements Lister {
  private readonly builder: ListingBuilder;
  private readonly files: TarFileIndexer;

  constructor({ limit }: ListerOptions) {
    super((bytes) => this.builder.attempt(() => this.files.push(bytes)));
    this.builder = new ListingBuilder(limit);
    this.files = new TarFileIndexer(
      (path, record) => this.builder.addRecord(path, record),
      'The backup',
    );
  }

  listing(): Listing {
    this.builder.attempt(() => this.files.finish());
    return this.builder.finish();
  }
}
