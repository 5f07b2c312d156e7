import { PassThrough } from 'node:stream';
import { bytesToRaw, EMPTY_NAME, type RawName, textToRaw } from '../../../core/util/fileName';
import type { HelperShell, PlacedEntry } from '../../../core/ports';
import { linesOf } from '../rawPaths';
import {
  findIncluded,
  helperError,
  pathTest,
  scriptWithExpression,
  type Selection,
} from './helperFiles';
import listEntries from './listEntries.sh';

export interface LiveEntry extends PlacedEntry {
  /** The bytes that it takes on the disk. */
  allocated: number;
  /** Whether it is a mount point below the place, or lies below one. */
  mount: 'point' | 'below' | undefined;
}

/** By the highest four bits of the mode. */
const TYPES: Partial<Record<number, PlacedEntry['type']>> = {
  1: 'fifo',
  2: 'character',
  4: 'directory',
  6: 'block',
  8: 'file',
  10: 'symlink',
  12: 'socket',
};

/**
 * `sort` gives restic's order if a slash is the lowest byte, and each entry is one line. So the byte 1 and the line feed
 * are escaped with the next higher byte. No path contains `//`, which therefore ends it.
 */
const ESCAPE = [
  ':more',
  '/\\/\\//!{N;b more\n}',
  's/[\x02\v]/&b/g',
  's/\x01/\x02a/g',
  's/\\n/\va/g',
].join('\n');

function unescaped(text: RawName): RawName {
  return text
    .replaceAll('\x01', '/')
    .replaceAll('\x02a', '\x01')
    .replaceAll('\x02b', '\x02')
    .replaceAll('\va', '\n')
    .replaceAll('\vb', '\v');
}

function scriptFor({ include, exclude = [] }: Selection): string {
  const expression = `${findIncluded(include)} -print0 ${pathTest(exclude)} -prune`;
  return scriptWithExpression(listEntries, expression);
}

/**
 * Lists a place in the order of `DataReader.entries`. An excluded folder is listed without its content.
 *
 * @param isInUse files may vanish meanwhile
 */
export async function* listLive(
  shell: HelperShell,
  selection: Selection,
  isInUse: boolean,
  signal: AbortSignal,
): AsyncGenerator<LiveEntry, undefined> {
  const input = new PassThrough();
  const command = ['sh', '-c', scriptFor(selection), 'sh', selection.path, ESCAPE];
  const running = await shell({ command, input, signal });
  const top = textToRaw(`${selection.path}/`);
  const mounts: RawName[] = [];
  let end: string | undefined;
  for await (const line of linesOf(running.output)) {
    if (line.startsWith('.')) yield parseEntry(line, mounts);
    else if (line.startsWith('end ')) {
      end = line;
      input.end('\n');
    } else {
      const path = line.replace(/\\(\d{3})/g, (_, code) =>
        bytesToRaw(Buffer.of(parseInt(code, 8))),
      );
      if (path.startsWith(top)) mounts.push(path.slice(top.length));
    }
  }
  const { errors } = await running.end();
  const hasVanished = isInUse && end !== undefined && errors.endsWith('No such file or directory');
  if (end !== 'end 0' && !hasVanished)
    throw helperError('list the files', errors || 'the list is incomplete');
}

function parseEntry(line: RawName, mounts: readonly RawName[]): LiveEntry {
  const [path = EMPTY_NAME, fields = ''] = line.split('\x01\x01');
  const [hex = '', size, blocks, links, inode = '', device = '', uid, gid, mtime, ctime] =
    fields.split(' ');
  const mode = parseInt(hex, 16);
  const type = TYPES[mode >> 12];
  if (type === undefined || ctime === undefined)
    throw helperError('list the files', `it reported ${JSON.stringify(line)}`);
  const name = unescaped(path.slice(2));
  const isBelowMount = mounts.some((one) => name.startsWith(`${one}/`));
  return {
    name,
    type,
    size: Number(size),
    mode: mode & 0o7777,
    uid: Number(uid),
    gid: Number(gid),
    mtime: Number(mtime),
    ctime: Number(ctime),
    inode,
    device: type === 'character' ? device.replace(/\w+/g, (one) => `${parseInt(one, 16)}`) : '',
    links: Number(links),
    allocated: Number(blocks) * 512,
    mount: mounts.includes(name) ? 'point' : isBelowMount ? 'below' : undefined,
  };
}
