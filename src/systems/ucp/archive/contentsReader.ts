import { ObjectRecords } from '../../../core/contents/objectRecords';
import type {
  Contents,
  ContentsReader,
  FileListener,
  ReadPlainRanges,
  EncryptedTempFile,
  SnapshotReport,
} from '../../../core/ports';
import { TarFileIndexer } from '../../shared/tar/fileIndexer';
import { UcpChecker } from './checker';

/** Indexes a backup of UCP or MKE, so that its volumes can be browsed by path. The files are not extracted. */
export class UcpContentsReader implements ContentsReader {
  private readonly checker = new UcpChecker();
  private readonly notes: ObjectRecords;
  private readonly files: TarFileIndexer;
  /** Chunks that arrived before the checker detected the file type. */
  private pendingChunks: Buffer[] = [];

  /** @param plain reads the backup's bytes again */
  constructor(
    tempFile: EncryptedTempFile,
    private readonly plain: ReadPlainRanges,
    listener?: FileListener,
  ) {
    this.notes = new ObjectRecords(tempFile);
    this.files = new TarFileIndexer(
      (path, note) => this.notes.add(path, note),
      'The backup',
      '',
      listener,
    );
  }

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

  contents(): Contents {
    this.files.finish();
    return this.notes.contents(this.plain);
  }

  private indexChunk(chunk: Uint8Array): void {
    if (this.checker.detectedType === undefined) {
      this.pendingChunks.push(Buffer.from(chunk));
      return;
    }
    for (const bytes of this.pendingChunks.splice(0)) this.files.push(bytes);
    this.files.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
  }
}
