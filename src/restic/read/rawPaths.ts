import { bytesToRaw, concatRaw, EMPTY_NAME, type RawName } from '../../core/util/fileName';
import type { DataEntry, DataPath } from '../../core/ports';
import { resticErrors } from '../errors';
import type { Repository } from '../repository';

const MAX_LINE_LENGTH = 1 << 20;

/**
 * Adds `rawPath` to the entries that need it. restic's JSON replaces bytes that are not UTF-8. Its plain listing keeps
 * them, and has the same order. That second listing starts only at the first such name.
 */
export async function* withRawPaths(
  entries: AsyncIterable<DataEntry>,
  repository: Repository,
  { snapshot, path }: DataPath,
  signal: AbortSignal,
): AsyncGenerator<DataEntry> {
  const args = ['ls', '--json=false', '--quiet', '--no-lock', '--recursive', snapshot, path];
  const lines = linesOf(repository.stream(args, { purpose: 'list a snapshot of', signal }));
  let unreadLines = 0;
  try {
    for await (const entry of entries) {
      const ownLines = entry.path.split('\n').length;
      unreadLines += ownLines;
      if (!entry.path.includes('\uFFFD') || path.includes('\uFFFD')) {
        yield entry;
        continue;
      }
      const own: RawName[] = [];
      for (; unreadLines > 0; unreadLines--) {
        const { value = EMPTY_NAME } = await lines.next();
        if (unreadLines <= ownLines) own.push(value);
      }
      const rawPath = own.reduce((all, line) => concatRaw(all, '\n', line));
      if (asciiOf(rawPath) !== asciiOf(entry.path)) {
        throw resticErrors.failed({
          message: `restic did not report the exact name of ${JSON.stringify(entry.path)}.`,
        });
      }
      yield { ...entry, rawPath };
    }
  } finally {
    await lines.return(undefined);
  }
}

function asciiOf(text: string): string {
  return text.replace(/\P{ASCII}+/gu, '?');
}

export async function* linesOf(output: AsyncIterable<Buffer>): AsyncGenerator<RawName, undefined> {
  let rest = EMPTY_NAME;
  for await (const chunk of output) {
    const lines = concatRaw(rest, bytesToRaw(chunk)).split('\n');
    rest = lines.pop()?.slice(0, MAX_LINE_LENGTH) ?? EMPTY_NAME;
    yield* lines;
  }
}
