import { linkSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const POLL_INTERVAL_MS = 50;

/**
 * Watches for secret values in the arguments of all running programs, and in the files of a folder. Files that are
 * deleted in the meantime are searched too.
 */
export class ExposureWatch {
  /** Arguments with one of the values. */
  readonly inArguments = new Set<string>();
  /** The expected words that were found in arguments, which proves that the watch sees the programs. */
  readonly seen = new Set<string>();
  private readonly kept = new Set<string>();
  private readonly forms: readonly string[];
  private readonly timer: NodeJS.Timeout;

  /**
   * @param folder the folder to watch
   * @param keep a folder for hard links, outside `folder` but on the same disk
   * @param words words that the programs' arguments are expected to contain
   */
  constructor(
    private readonly values: readonly string[],
    private readonly folder: string,
    private readonly keep: string,
    private readonly words: readonly string[],
  ) {
    this.forms = encodingsOf(values);
    mkdirSync(keep, { recursive: true });
    this.timer = setInterval(() => {
      this.checkArguments();
      this.keepFiles();
    }, POLL_INTERVAL_MS);
  }

  /** Stops watching, and returns the files that contain a value, including deleted ones. */
  async stop(): Promise<string[]> {
    clearInterval(this.timer);
    this.keepFiles();
    return findFilesContaining(this.values, this.keep);
  }

  private checkArguments(): void {
    for (const pid of readdirSync('/proc')) {
      if (!/^\d+$/.test(pid)) continue;
      const text = readIfThere(`/proc/${pid}/cmdline`);
      if (this.forms.some((form) => text.includes(form))) this.inArguments.add(text);
      for (const word of this.words) if (text.includes(`\0${word}\0`)) this.seen.add(word);
    }
  }

  /** A hard link keeps a file's content after it is deleted. */
  private keepFiles(): void {
    for (const entry of entriesBelow(this.folder)) {
      if (!entry.isFile()) continue;
      const path = join(entry.parentPath, entry.name);
      try {
        const id = `${statSync(path).ino}-${entry.name}`;
        if (this.kept.has(id)) continue;
        linkSync(path, join(this.keep, id));
        this.kept.add(id);
      } catch {
        // Deleted just now.
      }
    }
  }
}

/** Returns nothing if a folder, such as a lock, is deleted meanwhile. The next look follows at once. */
function entriesBelow(folder: string) {
  try {
    return readdirSync(folder, { recursive: true, withFileTypes: true });
  } catch {
    return [];
  }
}

/** Returns the files below a folder that contain one of the values, plain or encoded. */
export async function findFilesContaining(
  values: readonly string[],
  folder: string,
): Promise<string[]> {
  const forms = encodingsOf(values);
  const found: string[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    const bytes = await readFile(path);
    if (forms.some((form) => bytes.includes(form))) found.push(path);
  }
  return found;
}

/** Returns each value as plain text, as hex, and as Base64 in all three alignments. */
export function encodingsOf(values: readonly string[]): string[] {
  return values.flatMap((value) => {
    const bytes = Buffer.from(value);
    const encoded = [0, 1, 2].map((from) => {
      const length = Math.floor((bytes.length - from) / 3) * 3;
      return bytes.subarray(from, from + length).toString('base64');
    });
    return [value, bytes.toString('hex'), ...encoded];
  });
}

function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // The process has exited.
    return '';
  }
}
