import type { DataObject, FileVisitor, WalkedFile } from '../ports';
import { MAX_FILE_BYTES, PRIVATE_KEY_MARK } from '../contents/storedFile';
import type { SearchOutcome, SkipReason } from './search';
import { TextSearch } from '../contents/textSearch';

/** A zero byte within this many bytes marks a file as binary, as in git (xdiff-interface.c, buffer_is_binary). */
const BINARY_PROBE_BYTES = 8000;
/** More than the first or the last line of any private key. */
const KEY_LINE_BYTES = 100;
const KEY_BEGIN = /-----BEGIN [A-Z ]*$/;
const KEY_END = /-----END [A-Z ]*$/;

/** Returns why a file is not searched, if that is known without its bytes. */
export function skipReasonOf({
  size,
  isSparse,
}: Pick<WalkedFile, 'size' | 'isSparse'>): SkipReason | undefined {
  if (size > MAX_FILE_BYTES) return 'large';
  return isSparse === true ? 'binary' : undefined;
}

/** Searches one file while its bytes are streamed, in constant memory. */
export class FileSearch {
  /** Searches the bytes since the last private key. */
  private shown: TextSearch;
  /** The end of the bytes so far, because the line of a key can span two blocks. */
  private tail: Buffer = Buffer.alloc(0);
  private bytes = 0;
  private skipped: 'binary' | 'large' | undefined;
  private isFound = false;
  private isInKey = false;
  private hasKey = false;

  /** @param secrets also searches private keys */
  constructor(
    private readonly text: Buffer,
    private readonly secrets: boolean,
  ) {
    this.shown = new TextSearch(text);
  }

  /** The rest of the file is not needed. */
  get isDecided(): boolean {
    return this.skipped !== undefined || (this.isFound && this.bytes >= BINARY_PROBE_BYTES);
  }

  get outcome(): SearchOutcome {
    return this.skipped ?? (this.isFound ? 'match' : this.hasKey ? 'masked' : 'noMatch');
  }

  push(block: Buffer): void {
    if (this.isDecided) return;
    const probed = block.subarray(0, Math.max(0, BINARY_PROBE_BYTES - this.bytes));
    this.bytes += block.length;
    if (probed.includes(0)) this.skipped = 'binary';
    else if (this.bytes > MAX_FILE_BYTES) this.skipped = 'large';
    else this.search(Buffer.concat([this.tail, block]));
  }

  private search(window: Buffer): void {
    let rest = window;
    let searched = this.tail.length;
    for (;;) {
      const line = this.secrets ? undefined : findKeyLine(rest, this.isInKey ? KEY_END : KEY_BEGIN);
      if (!this.isInKey) {
        this.shown.push(rest.subarray(searched, line?.end));
        this.isFound ||= this.shown.isFound;
      }
      if (line === undefined) break;
      // The first and the last line of a key are not masked.
      rest = rest.subarray(this.isInKey ? line.start : line.end);
      searched = 0;
      this.shown = new TextSearch(this.text);
      this.isInKey = !this.isInKey;
      this.hasKey = true;
    }
    this.tail = rest.subarray(-KEY_LINE_BYTES);
  }
}

/** @param before matches the text before `PRIVATE_KEY_MARK` */
function findKeyLine(bytes: Buffer, before: RegExp): { start: number; end: number } | undefined {
  for (let at = -1; (at = bytes.indexOf(PRIVATE_KEY_MARK, at + 1)) >= 0;) {
    const end = at + PRIVATE_KEY_MARK.length;
    const from = Math.max(0, end - KEY_LINE_BYTES);
    const found = before.exec(bytes.toString('latin1', from, at));
    if (found !== null) return { start: from + found.index, end };
  }
  return undefined;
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
  return search.outcome;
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
    const own = skipReasonOf(file) ?? this.current?.outcome ?? 'noMatch';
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
