import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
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

/** Room for a script, and then for its cache. Memory costs time only where it is first written to. */
const MEMORY_BYTES = 2 * 1024 ** 2;

/**
 * Returns the function that one of the command line's scripts contains. Quick commands keep V8's compiled code for their
 * next run. If the cache can't be used, the script is compiled as usual.
 *
 * @param hash identifies the build, and is the end of each script
 * @param ending of the name of the script's cache
 */
export function loadScript(path: string, hash: string, ending: string): unknown {
  const cache = findCache(process.argv.slice(2), ending);
  // V8 would copy code that does not start at a multiple of 8.
  const key = Buffer.from(`${process.version} ${process.arch} ${hash}\n`.padStart(KEY_BYTES));
  const memory = Buffer.allocUnsafe(MEMORY_BYTES);
  const text = readScript(path, memory);
  if (!text.endsWith(hash)) {
    throw new Error(
      `${path} is from another version. Run the command again, or install Cluster Backup again.`,
    );
  }
  const cachedData = cache && attempt(() => readCache(cache.file, key, memory));
  const script = new Script(text, { filename: path, cachedData });
  if (cache !== undefined && (cachedData === undefined || script.cachedDataRejected === true)) {
    // V8 compiles a function when it is first called, so the code is complete only after a successful run.
    process.once('exit', (code) => {
      if (code === 0) attempt(() => writeCache(cache, key, script));
    });
  }
  return script.runInThisContext();
}

function readScript(path: string, memory: Buffer): string {
  const handle = openSync(path, 'r');
  try {
    return readAll(handle, fstatSync(handle).size, memory).toString('latin1');
  } finally {
    closeSync(handle);
  }
}

/** Reads into the spare memory if the file fits, because new memory takes longer than reading. */
function readAll(handle: number, size: number, spare: Buffer): Buffer {
  const memory = size <= spare.length ? spare : Buffer.allocUnsafe(size);
  let length = 0;
  for (let more = 1; more > 0 && length < size; length += more) {
    more = readSync(handle, memory, length, size - length, length);
  }
  return memory.subarray(0, length);
}

interface Cache {
  /** The user's folder that contains the cache. */
  base: string;
  file: string;
}

function findCache(args: readonly string[], ending: string): Cache | undefined {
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
  return { base, file: join(base, folder, name + ending) };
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
    const bytes = readAll(handle, info.size, spare);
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
