import { StringDecoder } from 'node:string_decoder';
import * as z from 'zod';
import { textToRaw } from '../../core/util/fileName';
import type { DataEntry, DataPath } from '../../core/ports';
import { parseJson } from '../../core/util/parseJson';
import { resticErrors } from '../errors';
import { reasonOf } from '../output';
import type { Repository } from '../repository';

export const TYPES = {
  file: 'file',
  dir: 'directory',
  symlink: 'symlink',
  chardev: 'character',
  dev: 'block',
  fifo: 'fifo',
} as const;

const count = z.number().nonnegative().default(0);
export const matchSchema = z.object({
  path: z.string(),
  type: z.enum(['file', 'dir', 'symlink', 'chardev', 'dev', 'fifo']),
  size: count,
  mode: count,
  uid: count,
  gid: count,
  mtime: z.string(),
  ctime: z.string(),
  links: count,
  linktarget: z.string().default(''),
});

/** The output is one line. No text can contain this, because quotes are escaped there. */
const MATCH_START = '{"path":"';
const END_OF_OUTPUT = /\],"hits":\d+,"snapshot":"\w+"\}\]\s*$/;
const MAX_MATCH_LENGTH = 1 << 20;

/** As `DataReader.entries`. It uses `find`, because `ls` reports neither links nor their targets. */
export async function* listEntries(
  repository: Repository,
  { snapshot, path }: Omit<DataPath, 'repository'>,
  signal: AbortSignal,
): AsyncGenerator<DataEntry> {
  // Patterns have no escapes on Windows.
  const pattern = path.replace(/[\\*?[\uFFFD]/g, '?');
  let problem: string | undefined;
  const output = repository.stream(['find', '--no-lock', `--snapshot=${snapshot}`, pattern], {
    purpose: 'list a snapshot of',
    // With a missing snapshot or a damaged folder, `find` still exits with 0.
    onErrorLine: (line) => {
      if (/^(Ignoring|Unable to load)/.test(line)) problem ??= line;
    },
    signal,
  });
  const failure = (text: string) =>
    resticErrors.failed({
      message: `restic could not list snapshot ${snapshot.slice(0, 8)}: ${reasonOf(/Unable to load.*/.exec(text)?.[0] ?? text)}.`,
    });
  for await (const texts of splitOutput(output, MATCH_START)) {
    for (const text of texts) {
      if (/^(\[\{"matches":\[|\[\]\s*)$/.test(text)) continue;
      const entry = parseMatch(text);
      if (entry === undefined) throw failure(text);
      if (entry.path === path || entry.path.startsWith(`${path}/`)) yield entry;
    }
  }
  if (problem !== undefined) throw failure(problem);
}

export async function* splitOutput(
  output: AsyncIterable<Buffer>,
  separator: string,
): AsyncGenerator<string[]> {
  const decoder = new StringDecoder();
  let rest = '';
  for await (const chunk of output) {
    const texts = (rest + decoder.write(chunk)).split(separator);
    rest = texts.pop() ?? '';
    yield texts;
    if (rest.length > MAX_MATCH_LENGTH) break;
  }
  yield [rest];
}

function parseMatch(text: string): DataEntry | undefined {
  const own = text.endsWith(',') ? text.slice(0, -1) : text.replace(END_OF_OUTPUT, '');
  const data = parseJson(MATCH_START + own, matchSchema);
  if (data === undefined) return undefined;
  // This runs for each file, and spreading would take longer than parsing.
  const { path, size, uid, gid, mtime, ctime, links, linktarget } = data;
  const link = textToRaw(linktarget);
  const type = TYPES[data.type];
  const mode = unixMode(data.mode);
  return { path, type, size, mode, uid, gid, mtime, ctime, links, link, inode: inodeOf(text) };
}

/** From the JSON's text, because these numbers can have 64 bits. */
export function inodeOf(text: string): string {
  const [, inode = '', device = ''] = /,"inode":(\d+)(?:,"device_id":(\d+))?/.exec(text) ?? [];
  return `${device}:${inode}`;
}

/** Go has its own bits for setuid, setgid and sticky (io/fs, FileMode). */
export function unixMode(mode: number): number {
  const bit = (from: number, to: number) => ((mode >>> from) & 1) * to;
  return (mode & 0o777) | bit(23, 0o4000) | bit(22, 0o2000) | bit(20, 0o1000);
}
