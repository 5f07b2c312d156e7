import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { Script } from 'node:vm';

/** Compiling is a large part of the time of these commands. No other command reads or writes the cache. */
const QUICK_COMMANDS = ['complete', 'list', 'inspect', 'verify', '--help', '-h', '--version', '-V'];

const KEY_BYTES = 128;

type Program = (load: NodeJS.Require, file: string, folder: string) => void;

/**
 * Runs the command line's script. Quick commands keep V8's compiled code for their next run. If the cache can't be used,
 * the script is compiled as usual.
 *
 * @param hash identifies the script's content
 */
export function runScript(path: string, hash: string): void {
  const cache = findCache(process.argv.slice(2));
  // V8 would copy code that does not start at a multiple of 8.
  const key = Buffer.from(`${process.version} ${process.arch} ${hash}\n`.padStart(KEY_BYTES));
  const source = readFileSync(path);
  const text = source.toString('latin1');
  const cachedData = cache && attempt(() => readCache(cache.file, key, source));
  const script = new Script(text, { filename: path, cachedData });
  if (cache !== undefined && (cachedData === undefined || script.cachedDataRejected === true)) {
    // V8 compiles a function when it is first called, so the code is complete only after a successful run.
    process.once('exit', (code) => {
      if (code === 0) attempt(() => writeCache(cache, key, script));
    });
  }
  (script.runInThisContext() as Program)(require, path, dirname(path));
}

interface Cache {
  /** The user's folder that contains the cache. */
  base: string;
  file: string;
}

function findCache(args: readonly string[]): Cache | undefined {
  const command = args.find((word) => QUICK_COMMANDS.includes(word));
  // On Windows, a file's mode does not show who can change it.
  if (command === undefined || process.platform === 'win32') return undefined;
  const { CLUSTER_BACKUP_HOME, XDG_CACHE_HOME, HOME } = process.env;
  const caches = process.platform === 'darwin' ? 'Library/Caches' : '.cache';
  const [base, folder] = CLUSTER_BACKUP_HOME
    ? [CLUSTER_BACKUP_HOME, 'cache']
    : XDG_CACHE_HOME
      ? [XDG_CACHE_HOME, 'cluster-backup']
      : [HOME ?? '', `${caches}/cluster-backup`];
  if (!isAbsolute(base)) return undefined;
  // Completing a command's name needs much less code than completing its arguments.
  const name = command === 'complete' && args.length > 3 ? 'arguments' : command.replace(/^-+/, '');
  return { base, file: join(base, folder, `${name}.code`) };
}

/** The file has the key, and then the code twice: V8 does not check the code, and could crash on damaged bytes. */
function readCache(file: string, key: Buffer, spare: Buffer): Buffer | undefined {
  const handle = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const info = fstatSync(handle);
    // Whoever can write this file can run code as this user.
    if (!info.isFile() || info.uid !== process.geteuid?.() || (info.mode & 0o077) !== 0) {
      return undefined;
    }
    // New memory takes longer than reading the file.
    const memory = info.size <= spare.length ? spare : Buffer.allocUnsafe(info.size);
    const bytes = memory.subarray(0, readSync(handle, memory, 0, info.size, 0));
    const middle = (key.length + bytes.length) / 2;
    const code = bytes.subarray(key.length, middle);
    const isValid =
      key.equals(bytes.subarray(0, key.length)) && code.equals(bytes.subarray(middle));
    return isValid ? code : undefined;
  } finally {
    closeSync(handle);
  }
}

function writeCache({ base, file }: Cache, key: Buffer, script: Script): void {
  // With sudo, HOME may be another user's, who could not delete the folders afterwards.
  if (statSync(base).uid !== process.geteuid?.()) return;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const temporary = `${file}.${process.pid}`;
  try {
    const code = script.createCachedData();
    writeFileSync(temporary, Buffer.concat([key, code, code]), { mode: 0o600, flag: 'wx' });
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** The cache only saves time, so its failures are not reported. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
