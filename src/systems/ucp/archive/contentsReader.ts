import { Notes } from '../../../core/contents/notes';
import type {
  Contents,
  ContentsReader,
  PlainBytes,
  Scratch,
  SnapshotReport,
} from '../../../core/ports';
import { FileNotes } from '../../shared/tar/fileNotes';
import { UcpChecker } from './checker';

/** Indexes a backup of UCP or MKE, so that its volumes can be browsed by path. The files are not extracted. */
export class UcpContentsReader implements ContentsReader {
  private readonly checker = new UcpChecker();
  private readonly notes: Notes;
  private readonly files: FileNotes;
  /** Chunks that arrived before the checker detected the file type. */
  private first: Buffer[] = [];

  /** @param plain reads the backup's bytes again */
  constructor(
    scratch: Scratch,
    private readonly plain: PlainBytes,
  ) {
    this.notes = new Notes(scratch);
    this.files = new FileNotes((path, note) => this.notes.add(path, note), 'The backup');
  }

  async push(chunk: Uint8Array): Promise<void> {
    const check = this.checker.push(chunk);
    try {
      this.note(chunk);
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

  private note(chunk: Uint8Array): void {
    if (this.checker.found === undefined) {
      this.first.push(Buffer.from(chunk));
      return;
    }
    for (const bytes of this.first.splice(0)) this.files.push(bytes);
    this.files.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
  }
}
