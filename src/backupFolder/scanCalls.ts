import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readSync,
  type Stats,
} from 'node:fs';
import { lstat, statfs } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { mapLimited, readTextNoFollow } from '../host/fs/files';

const PARALLEL_READS = 32;
const FILES_PER_TURN = 50;
/** A turn takes about 5 ms if its files are cached. */
const MAX_TURN_MS = 30;
/** ext4, XFS, Btrfs, ZFS, F2FS, tmpfs and overlayfs (linux/magic.h). */
const LOCAL_FILE_SYSTEMS = [
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x01021994, 0x794c7630,
];

/** The file calls with which a cluster's folder is read. */
export interface ScanCalls {
  lstat(path: string): Promise<Stats>;
  /** As `readTextNoFollow`. */
  readText(path: string, validate: (stat: Stats) => void): Promise<TextFile> | TextFile;
}

type TextFile = Awaited<ReturnType<typeof readTextNoFollow>>;

/** They never block the caller, even on a share that does not respond. */
export const BACKGROUND_CALLS: ScanCalls = {
  lstat: (path) => lstat(path),
  readText: readTextNoFollow,
};

const DIRECT_CALLS: ScanCalls = {
  lstat: (path) => new Promise((resolve) => resolve(lstatSync(path))),
  readText(path, validate) {
    const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stat = fstatSync(file);
      validate(stat);
      const buffer = Buffer.allocUnsafe(stat.size);
      return { stat, text: buffer.toString('utf8', 0, readSync(file, buffer)) };
    } finally {
      closeSync(file);
    }
  },
};

type FileWork = (name: string, calls: ScanCalls) => Promise<void>;

/** Folders are read directly one after the other, so that the first can be shown while the others are read. */
let lastFolder: Promise<unknown> = Promise.resolve();

/**
 * Works on the files of a folder. Passing a call to another thread costs several times as much as the call, so many
 * files on a local disk are read directly, unless the disk turns out to be slow.
 */
export async function forEachFile(
  folder: string,
  names: readonly string[],
  work: FileWork,
): Promise<void> {
  let done = 0;
  if (names.length > FILES_PER_TURN && (await isLocal(folder))) {
    const reading = lastFolder.then(() => workDirectly(names, work));
    lastFolder = reading.catch(() => undefined);
    done = await reading;
  }
  await mapLimited(names.slice(done), PARALLEL_READS, (name) => work(name, BACKGROUND_CALLS));
}

/** Returns how many files are done. The event loop runs between any two turns. */
async function workDirectly(names: readonly string[], work: FileWork): Promise<number> {
  let done = 0;
  for (let isFast = true; isFast && done < names.length; done += FILES_PER_TURN) {
    await setImmediate();
    const started = performance.now();
    const { fsRead } = process.resourceUsage();
    for (const name of names.slice(done, done + FILES_PER_TURN)) await work(name, DIRECT_CALLS);
    // A turn is also slow on a busy machine, where other threads would only add work.
    isFast = performance.now() - started < MAX_TURN_MS || process.resourceUsage().fsRead === fsRead;
  }
  return done;
}

async function isLocal(folder: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  const { type = 0 } = (await statfs(folder).catch(() => undefined)) ?? {};
  return LOCAL_FILE_SYSTEMS.includes(type);
}
