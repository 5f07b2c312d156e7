import { once } from 'node:events';
import { constants } from 'node:fs';
import type { Stats } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { NO_FOLLOW } from './files';

/** The stats that show whether a file has changed. */
export type FileFacts = Pick<Stats, 'size' | 'mtimeMs' | 'ctimeMs' | 'ino'>;

/** The manifests to read. Their backup files are checked too. */
export interface Asked {
  /** Absolute. */
  folder: string;
  names: readonly string[];
  /** The stats of each manifest at the last read. An unchanged one is not read again. */
  known: readonly (FileFacts | undefined)[];
  /** The suffix that a manifest's name adds to its file's name. */
  ending: string;
  /** The size limit for a manifest. */
  most: number;
}

/** A manifest on the disk, and its backup file. */
export interface Seen {
  /** Its index in `names`. */
  at: number;
  facts: FileFacts;
  /** Absent if the manifest is unchanged. */
  text?: string;
  /** Absent if there is no regular file. */
  file?: FileFacts;
}

interface Task extends Omit<Asked, 'known'> {
  known: Float64Array;
  flags: number;
  /** How many batches the main thread has handled. */
  taken: Int32Array;
}

/**
 * Reads many manifests of a folder in a separate thread. Node's asynchronous calls go through its thread pool one by
 * one, which for a hundred thousand files costs five times as much as the reading itself. A hanging folder would also
 * block the whole pool.
 *
 * @param onBatch receives the manifests in batches; unreadable ones and those that are not regular files are left out
 */
export async function lookThrough(asked: Asked, take: (seen: Seen[]) => void): Promise<void> {
  const known = new Float64Array(asked.names.length * 4).fill(NaN);
  asked.known.forEach((facts, at) => {
    if (facts) known.set([facts.size, facts.mtimeMs, facts.ctimeMs, facts.ino], at * 4);
  });
  const flags = constants.O_RDONLY | NO_FOLLOW;
  const taken = new Int32Array(new SharedArrayBuffer(4));
  // The code is passed as text, because an agent may outlive its installation folder.
  const thread = new Worker(`(${look.toString()})()`, {
    eval: true,
    workerData: { ...asked, known, flags, taken } satisfies Task,
    transferList: [known.buffer],
  });
  thread.on('message', (seen: Seen[]) => {
    take(seen);
    Atomics.add(taken, 0, 1);
    Atomics.notify(taken, 0);
  });
  await once(thread, 'exit');
}

/** Runs in the thread, so it can't use anything from outside this function. */
function look(): void {
  const fs = process.getBuiltinModule('node:fs');
  const thread = process.getBuiltinModule('node:worker_threads');
  const { folder, names, known, ending, most, flags, taken } = thread.workerData as Task;
  const factsOf = (path: string): FileFacts | undefined => {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    if (stat?.isFile() !== true) return undefined;
    const { size, mtimeMs, ctimeMs, ino } = stat;
    return { size, mtimeMs, ctimeMs, ino };
  };
  const textOf = (path: string): string => {
    const file = fs.openSync(path, flags);
    try {
      return fs.readFileSync(file, 'utf8');
    } finally {
      fs.closeSync(file);
    }
  };
  let seen: Seen[] = [];
  let sent = 0;
  const send = (): void => {
    thread.parentPort?.postMessage(seen);
    seen = [];
    sent += 1;
    // Keeps only a few batches in memory at a time.
    let now = Atomics.load(taken, 0);
    while (sent - now > 16) {
      Atomics.wait(taken, 0, now);
      now = Atomics.load(taken, 0);
    }
  };
  names.forEach((name, at) => {
    const path = `${folder}/${name}`;
    try {
      const facts = factsOf(path);
      if (facts === undefined || facts.size > most) return;
      const { size, mtimeMs, ctimeMs, ino } = facts;
      const isKnown = [size, mtimeMs, ctimeMs, ino].every((fact, i) => fact === known[at * 4 + i]);
      const file = factsOf(path.slice(0, -ending.length));
      seen.push({ at, facts, ...(!isKnown && { text: textOf(path) }), ...(file && { file }) });
    } catch {
      // The caller reads skipped manifests itself, and reports their errors.
    }
    if (seen.length === 256) send();
  });
  send();
}
