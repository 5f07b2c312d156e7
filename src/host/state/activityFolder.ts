import { constants, watch } from 'node:fs';
import { access, mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeTime } from 'ulid';
import type { Activity, ActivityStore } from '../../core/operations/activity';
import type { Clock } from '../../core/ports';
import { bytesText } from '../../text/figures';
import { open, unlink } from '../fs/retryingFs';
import { FileLimitError, withFileTimeout } from '../fs/smallFile';
import {
  type ActivityLine,
  activityLogErrors,
  formatActivityLine,
  parseActivityLines,
  toActivity,
} from './activityLines';
import { STALE_MS } from '../locks/heartbeat';
import { withCurrentNames } from './activityRenames';
import { startActivityWriter } from './activityWriter';

const KEPT_ACTIVITIES = 500;

/** How much of a file is read for a list: enough for its start, progress and end. */
const MAX_LIST_BYTES = 256 * 1024;
/** How much of a log is shown. */
const MAX_LOG_BYTES = 16 * 1024 * 1024;
/** The timeout for reading. A list reads several hundred files. */
const READ_TIMEOUT_MS = 60_000;

/**
 * Opens the activity log: one JSON Lines file for each activity, in a folder that all windows and the command line
 * share. A running activity touches its file regularly, so an unfinished one with a stale file was interrupted.
 *
 * @param options.folder absolute; created when needed
 * @param options.from returns the `from` field of activities that start here
 */
export function openActivityFolder(options: {
  folder: string;
  clock: Clock;
  from?: (() => string | undefined) | undefined;
}): ActivityStore {
  const { folder, clock } = options;
  const cache = new Map<string, { key: string; lines: ActivityLine[] }>();
  const prune = createActivityPruner(folder, KEPT_ACTIVITIES);

  async function readLines(
    name: string,
  ): Promise<{ lines: ActivityLine[]; touched: number } | undefined> {
    const path = join(folder, name);
    try {
      const info = await stat(path);
      const key = `${info.mtimeMs}:${info.size}`;
      const cached = cache.get(name);
      if (cached?.key === key) return { lines: cached.lines, touched: info.mtimeMs };
      const { beginning, end } = await readFileEnds(path, MAX_LIST_BYTES);
      const lines = [...parseActivityLines(beginning), ...parseActivityLines(end)];
      cache.set(name, { key, lines });
      return { lines, touched: info.mtimeMs };
    } catch {
      return undefined;
    }
  }

  /** @throws `journal.notReadable` */
  function withReadTimeout<T>(work: () => Promise<T>): Promise<T> {
    return withFileTimeout(folder, work, READ_TIMEOUT_MS).catch((cause: unknown) => {
      if (!(cause instanceof FileLimitError)) throw cause;
      throw activityLogErrors.notReadable({
        message: `The activity log in ${folder} ${cause.message}.`,
        cause,
      });
    });
  }

  async function listFileNames(): Promise<string[]> {
    const all = await readdir(folder).catch(() => []);
    return all
      .filter((n) => /^[0-9A-Z]{26}\.jsonl$/.test(n))
      .sort()
      .reverse();
  }

  return {
    async start(activity) {
      try {
        await withFileTimeout(folder, async () => {
          await mkdir(folder, { recursive: true, mode: 0o700 });
          await access(folder, constants.W_OK);
        });
      } catch (cause) {
        const reason = cause instanceof Error ? cause.message : String(cause);
        throw activityLogErrors.notWritable({
          message: `The activity log can't be written: ${reason}.`,
          cause,
        });
      }
      const all = await listFileNames();
      await prune(all);
      const existing = new Set(all);
      for (const name of cache.keys()) if (!existing.has(name)) cache.delete(name);
      const from = options.from?.();
      return startActivityWriter(folder, clock, { ...(from && { from }), ...activity });
    },
    list: (limit = 200, since = 0) =>
      withReadTimeout(async () => {
        const activities: Activity[] = [];
        for (const name of (await listFileNames()).slice(0, limit)) {
          if (name < encodeTime(since)) break;
          const read = await readLines(name);
          if (read === undefined) continue;
          const isAlive = Date.now() - read.touched < STALE_MS;
          const activity = toActivity(name.slice(0, 26), read.lines, isAlive);
          if (activity) activities.push(activity);
        }
        return withCurrentNames(folder, activities);
      }),
    async log(id) {
      if (!/^[0-9A-Z]{26}$/.test(id)) return '';
      const path = join(folder, `${id}.jsonl`);
      const read = await withReadTimeout(() =>
        readFileEnds(path, MAX_LOG_BYTES).catch(() => undefined),
      );
      if (read === undefined) return '';
      const formatLines = (text: string) =>
        parseActivityLines(text).map(formatActivityLine).filter(Boolean);
      const gap = read.leftOut === 0 ? [] : [`… ${bytesText(read.leftOut)} of the log left out …`];
      return [...formatLines(read.beginning), ...gap, ...formatLines(read.end)].join('\n');
    },
    watch(listener) {
      return watchFolder(folder, listener);
    },
  };
}

function watchFolder(folder: string, listener: () => void): { dispose(): void } {
  let timer: NodeJS.Timeout | undefined;
  const changed = () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      listener();
    }, 200);
  };
  let disposed = false;
  let watcher: ReturnType<typeof watch> | undefined;
  void mkdir(folder, { recursive: true, mode: 0o700 })
    .then(() => {
      if (disposed) return;
      watcher = watch(folder, changed);
      watcher.on('error', () => watcher?.close());
    })
    .catch(() => undefined);
  return {
    dispose() {
      disposed = true;
      clearTimeout(timer);
      watcher?.close();
    },
  };
}

/** Enough for the first line of an activity. */
const HEAD_BYTES = 4096;

/**
 * Returns a function that deletes the oldest activities. It keeps the newest ones, and the same number of older manual
 * ones: an agent that backs up every minute must not push out last week's restore.
 *
 * @param kept how many of each group to keep
 */
export function createActivityPruner(folder: string, kept: number) {
  /** Files known to be manual activities, so that each is read only once. */
  const manualActivities = new Set<string>();

  async function isManual(name: string): Promise<boolean> {
    if (manualActivities.has(name)) return true;
    if (await isScheduled(join(folder, name))) return false;
    manualActivities.add(name);
    return true;
  }

  /** @param newestFirst file names */
  return async (newestFirst: readonly string[]): Promise<void> => {
    let room = kept;
    for (const name of newestFirst.slice(kept)) {
      if (room > 0 && (await isManual(name))) {
        room -= 1;
        continue;
      }
      manualActivities.delete(name);
      await unlink(join(folder, name)).catch(() => undefined);
    }
  };
}

/** Whether a policy started the activity. An unreadable file counts as manual. */
async function isScheduled(path: string): Promise<boolean> {
  try {
    const file = await open(path, 'r');
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
      const [line = ''] = buffer.toString('utf8', 0, bytesRead).split('\n', 1);
      return (JSON.parse(line) as { scheduled?: unknown }).scheduled === true;
    } finally {
      await file.close();
    }
  } catch {
    return false;
  }
}

/** The text of a file, or only the beginning and the end of a long one. */
export interface FileEnds {
  beginning: string;
  /** Empty if `beginning` is the whole file. */
  end: string;
  /** Bytes between the two. */
  leftOut: number;
}

/** Enough for the first line of an activity. */
const BEGINNING_BYTES = 64 * 1024;

/** Reads a file of any length in constant memory. @param maxBytes more than 64 kB */
async function readFileEnds(path: string, maxBytes: number): Promise<FileEnds> {
  const file = await open(path, 'r');
  try {
    const { size } = await file.stat();
    const part = async (from: number, to: number) => {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(to - from), 0, to - from, from);
      return buffer.toString('utf8', 0, bytesRead);
    };
    if (size <= maxBytes) return { beginning: await part(0, size), end: '', leftOut: 0 };
    const from = size - (maxBytes - BEGINNING_BYTES);
    return {
      beginning: await part(0, BEGINNING_BYTES),
      end: await part(from, size),
      leftOut: from - BEGINNING_BYTES,
    };
  } finally {
    await file.close();
  }
}
