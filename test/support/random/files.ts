import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  linkSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { run } from '../../../src/sandbox/parts/processes';
import type { Draw } from './draw';

const SLASH = Buffer.from('/');
const within = (folder: Buffer, name: Buffer): Buffer => Buffer.concat([folder, SLASH, name]);

/** Returns a file name that Linux allows and programs often mishandle. */
function nameOf(draw: Draw): Buffer {
  const plain = Buffer.from(`f${draw.below(1000)}`);
  const text = Buffer.from(draw.text().replaceAll('/', '_').slice(0, 60));
  return draw.one([
    plain,
    ...[Buffer.concat([text, plain]), Buffer.from(`-${draw.below(99)}`), Buffer.from('...')],
    Buffer.concat([plain, Buffer.from([0xff, 0xe2, 0x82])]),
    Buffer.from('long'.repeat(63)),
  ]);
}

/** Fills a folder with files of every kind. Needs root. */
export async function fillFolder(path: string, draw: Draw): Promise<void> {
  const folders = [Buffer.from(path)] as [Buffer, ...Buffer[]];
  const files: Buffer[] = [];
  const all: Buffer[] = [];
  for (let left = draw.between(5, 60); left > 0; left--) {
    const place = within(draw.one(folders), nameOf(draw));
    if (place.length > 3000 || all.some((one) => one.equals(place))) continue;
    const kind = draw.one([
      'file',
      'file',
      'file',
      'folder',
      'folder',
      'symlink',
      'link',
      'hole',
      'pipe',
    ]);
    const target = files[draw.below(files.length + 1)];
    if (kind === 'folder') {
      mkdirSync(place);
      folders.push(place);
    } else if (kind === 'symlink')
      symlinkSync(draw.one(['.', '/etc/passwd', 'none', '../..']), place);
    else if (kind === 'link' && target !== undefined) linkSync(target, place);
    else if (kind === 'pipe')
      await run('mkfifo', [`${path}/new-pipe`]).then(() => rename(path, place));
    else if (kind === 'hole') {
      const file = openSync(place, 'w');
      writeSync(file, 'end', draw.below(3_000_000));
      closeSync(file);
    } else writeFileSync(place, draw.bytes(draw.one([0, 1, 511, 512, 513, draw.below(100_000)])));
    if (lstatSync(place).isFile()) files.push(place);
    all.push(place);
  }
  // Children come before their folder, because they change the folder's time.
  for (const place of [...all.reverse(), Buffer.from(path)]) {
    const ids = [0, 1, 999, 65_534, 300_000] as [number, ...number[]];
    lchownSync(place, draw.one(ids), draw.one(ids));
    if (!lstatSync(place).isSymbolicLink()) {
      chmodSync(place, draw.one([0o644, 0o600, 0, 0o755, 0o4755, 0o2770, 0o1777, 0o421]));
    }
    const time = draw.one([0, 1, 1_700_000_000, draw.below(2 ** 31), 2 ** 32 + draw.below(1000)]);
    lutimesSync(place, time, time);
  }
}

async function rename(path: string, place: Buffer): Promise<void> {
  const { renameSync } = await import('node:fs');
  renameSync(`${path}/new-pipe`, place);
}

/** Returns a line for each entry of a folder: type, mode, owner, time, hard links and content. */
export function describeFolder(path: string): string[] {
  const lines: string[] = [];
  const names = new Map<number, string>();
  const visit = (place: Buffer, shown: string): void => {
    const stat = lstatSync(place);
    const facts = [stat.mode.toString(8), stat.uid, stat.gid, Math.floor(stat.mtimeMs / 1000)];
    if (stat.isSymbolicLink()) facts.push(`-> ${readlinkSync(place)}`);
    else if (stat.isFile()) {
      const same = names.get(stat.ino);
      names.set(stat.ino, same ?? shown);
      const sum = createHash('sha256').update(readFileSync(place)).digest('hex').slice(0, 16);
      facts.push(same === undefined ? `${stat.size} ${sum}` : `= ${same}`);
    }
    lines.push(`${shown} ${facts.join(' ')}`);
    if (!stat.isDirectory()) return;
    const inside = readdirSync(place, { encoding: 'buffer' }).sort((a, b) => Buffer.compare(a, b));
    for (const name of inside) visit(within(place, name), `${shown}/${escaped(name)}`);
  };
  visit(Buffer.from(path), '.');
  return lines;
}

const escaped = (name: Buffer): string => JSON.stringify(name.toString('latin1')).slice(1, -1);
