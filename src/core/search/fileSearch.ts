import type { DataObject, FileVisitor, WalkedFile } from '../ports';
import { MAX_FILE_BYTES } from '../contents/storedFile';
import { StreamMasker } from '../masking/mask';
import { isSecretFile } from '../masking/names';
import type { SearchOutcome, SkipReason } from './search';
import { containsText, TextSearch } from '../contents/textSearch';

/** A zero byte within this many bytes marks a file as binary, as in git (xdiff-interface.c, buffer_is_binary). */
const BINARY_PROBE_BYTES = 8000;

/** Returns why a file is not searched, if that is known without its bytes. */
export function skipReasonOf(
  { path, size, isSparse }: Pick<WalkedFile, 'path' | 'size' | 'isSparse'>,
  secrets: boolean,
): SkipReason | undefined {
  if (!secrets && isSecretFile(path, size)) return 'masked';
  if (size > MAX_FILE_BYTES) return 'large';
  return isSparse === true ? 'binary' : undefined;
}

/** Searches one file while its bytes are streamed, in constant memory. */
export class FileSearch {
  private readonly search: TextSearch;
  /** Undefined if secrets are searched too. */
  private readonly masker: StreamMasker | undefined;
  private bytes = 0;
  private skipped: 'binary' | 'large' | undefined;

  constructor(text: Buffer, secrets: boolean) {
    this.search = new TextSearch(text);
    // Masking all of a large dump would take many times as long as searching it.
    const matters = (window: string) => containsText(Buffer.from(window, 'latin1'), text);
    this.masker = secrets
      ? undefined
      : new StreamMasker((masked) => this.search.push(masked), matters);
  }

  /** The rest of the file is not needed. */
  get isDecided(): boolean {
    return this.skipped !== undefined || (this.search.isFound && this.bytes >= BINARY_PROBE_BYTES);
  }

  push(block: Buffer): void {
    if (this.isDecided) return;
    const probed = block.subarray(0, Math.max(0, BINARY_PROBE_BYTES - this.bytes));
    this.bytes += block.length;
    if (probed.includes(0)) this.skipped = 'binary';
    else if (this.bytes > MAX_FILE_BYTES) this.skipped = 'large';
    else (this.masker ?? this.search).push(block);
  }

  /** Call it after the last block. */
  finish(): SearchOutcome {
    if (!this.isDecided) this.masker?.end();
    if (this.skipped !== undefined) return this.skipped;
    return this.search.isFound ? 'match' : this.masker?.hasMasked ? 'masked' : 'noMatch';
  }
}

/** Reads a file in a repository until the result is known. */
export async function searchDataFile(
  file: DataObject,
  text: Buffer,
  secrets: boolean,
): Promise<SearchOutcome> {
  const search = new FileSearch(text, secrets);
  for await (const block of file.bytes()) {
    search.push(block);
    if (search.isDecided) break;
  }
  return search.finish();
}

/** Searches all files of a backup while it is walked. */
export class StreamedFilesSearch implements FileVisitor {
  /** Most files have no match, and are left out. */
  private readonly outcomes = new Map<string, SearchOutcome>();
  private current: FileSearch | undefined;

  constructor(
    private readonly text: Buffer,
    private readonly secrets: boolean,
  ) {}

  fileBytes(bytes: Buffer): void {
    (this.current ??= new FileSearch(this.text, this.secrets)).push(bytes);
  }

  file(file: WalkedFile): void {
    const own = skipReasonOf(file, this.secrets) ?? this.current?.finish() ?? 'noMatch';
    this.current = undefined;
    const outcome = file.sameAs === undefined ? own : this.outcomeOf(file.sameAs);
    // Of two files with the same path, the later one counts.
    if (outcome === 'noMatch') this.outcomes.delete(file.path);
    else this.outcomes.set(file.path, outcome);
  }

  restart(): void {
    this.current = undefined;
    this.outcomes.clear();
  }

  outcomeOf(path: string): SearchOutcome {
    return this.outcomes.get(path) ?? 'noMatch';
  }
}
