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
import { run } from '../../programs/processes';
import type { SeededRandom } from './seededRandom';

const SLASH = Buffer.from('/');
const joinPath = (folder: Buffer, name: Buffer): Buffer => Buffer.concat([folder, SLASH, name]);

/** Returns a file name that Linux allows and programs often mishandle. */
function randomFileName(draw: SeededRandom): Buffer {
  const plain = Buffer.from(`f${draw.below(1000)}`);
  const text = Buffer.from(draw.text().replaceAll('/', '_').slice(0, 60));
  return draw.pick([
    plain,
    Buffer.concat([text, plain]),
    Buffer.from(`-${draw.below(99)}`),
    Buffer.from('...'),
    Buffer.concat([plain, Buffer.from([0xff, 0xe2, 0x82])]),
    Buffer.from('long'.repeat(63)),
  ]);
}

/** Fills a folder with files of every kind. Needs root. */
export async function fillFolder(path: string, draw: SeededRandom): Promise<void> {
  const folders = [Buffer.from(path)] as [Buffer, ...Buffer[]];
  const files: Buffer[] = [];
  const all: Buffer[] = [];
  for (let left = draw.between(5, 60); left > 0; left--) {
    const entryPath = joinPath(draw.pick(folders), randomFileName(draw));
    if (entryPath.length > 3000 || all.some((one) => one.equals(entryPath))) continue;
    const kind = draw.pick([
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
      mkdirSync(entryPath);
      folders.push(entryPath);
    } else if (kind === 'symlink')
      symlinkSync(draw.pick(['.', '/etc/passwd', 'none', '../..']), entryPath);
    else if (kind === 'link' && target !== undefined) linkSync(target, entryPath);
    else if (kind === 'pipe')
      await run('mkfifo', [`${path}/new-pipe`]).then(() => rename(path, entryPath));
    else if (kind === 'hole') {
      const file = openSync(entryPath, 'w');
      writeSync(file, 'end', draw.below(3_000_000));
      closeSync(file);
    } else
      writeFileSync(entryPath, draw.bytes(draw.pick([0, 1, 511, 512, 513, draw.below(100_000)])));
    if (lstatSync(entryPath).isFile()) files.push(entryPath);
    all.push(entryPath);
  }
  // Children come before their folder, because they change the folder's time.
  for (const entryPath of [...all.reverse(), Buffer.from(path)]) {
    const ids = [0, 1, 999, 65_534, 300_000] as [number, ...number[]];
    lchownSync(entryPath, draw.pick(ids), draw.pick(ids));
    if (!lstatSync(entryPath).isSymbolicLink()) {
      chmodSync(entryPath, draw.pick([0o644, 0o600, 0, 0o755, 0o4755, 0o2770, 0o1777, 0o421]));
    }
    const time = draw.pick([0, 1, 1_700_000_000, draw.below(2 ** 31), 2 ** 32 + draw.below(1000)]);
    lutimesSync(entryPath, time, time);
  }
}

async function rename(path: string, entryPath: Buffer): Promise<void> {
  const { renameSync } = await import('node:fs');
  renameSync(`${path}/new-pipe`, entryPath);
}

/** Returns a line for each entry of a folder: type, mode, owner, time, hard links and content. */
export function describeFolder(path: string): string[] {
  const lines: string[] = [];
  const names = new Map<number, string>();
  const visit = (entryPath: Buffer, shown: string): void => {
    const stat = lstatSync(entryPath);
    const facts = [stat.mode.toString(8), stat.uid, stat.gid, Math.floor(stat.mtimeMs / 1000)];
    if (stat.isSymbolicLink()) facts.push(`-> ${readlinkSync(entryPath)}`);
    else if (stat.isFile()) {
      const same = names.get(stat.ino);
      names.set(stat.ino, same ?? shown);
      const sum = createHash('sha256').update(readFileSync(entryPath)).digest('hex').slice(0, 16);
      facts.push(same === undefined ? `${stat.size} ${sum}` : `= ${same}`);
    }
    lines.push(`${shown} ${facts.join(' ')}`);
    if (!stat.isDirectory()) return;
    const inside = readdirSync(entryPath, { encoding: 'buffer' }).sort((a, b) =>
      Buffer.compare(a, b),
    );
    for (const name of inside) visit(joinPath(entryPath, name), `${shown}/${escaped(name)}`);
  };
  visit(Buffer.from(path), '.');
  return lines;
}

const escaped = (name: Buffer): string => JSON.stringify(name.toString('latin1')).slice(1, -1);
