import { once } from 'node:events';
import { constants } from 'node:fs';
import type { Stats } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { NO_FOLLOW } from './files';

/** What tells whether a file is still the one that it was. */
export type FileFacts = Pick<Stats, 'size' | 'mtimeMs' | 'ctimeMs' | 'ino'>;

/** Manifests to be looked at, and the files beside them. */
export interface Asked {
  /** Absolute. */
  folder: string;
  names: readonly string[];
  /** What each was when it was read last: its text is not read again then. */
  known: readonly (FileFacts | undefined)[];
  /** What comes after a file's name in that of its manifest. */
  ending: string;
  /** Bytes of the largest manifest. */
  most: number;
}

/** A manifest as it lies there, and the file beside it. */
export interface Seen {
  /** Its place among the names. */
  at: number;
  facts: FileFacts;
  /** Left out where it is the one that is known. */
  text?: string;
  /** Left out where there is no plain file. */
  file?: FileFacts;
}

interface Task extends Omit<Asked, 'known'> {
  known: Float64Array;
  flags: number;
  /** How many pieces were taken. */
  taken: Int32Array;
}

/**
 * Looks at the many manifests of a folder in a thread of its own. Node's asynchronous calls go through threads one by one,
 * which for a hundred thousand files costs five times what the files do; and where the folder hangs, so would all of them.
 *
 * @param take gets them piece by piece; what is no plain file or can't be read is left out
 */
export async function lookThrough(asked: Asked, take: (seen: Seen[]) => void): Promise<void> {
  const known = new Float64Array(asked.names.length * 4).fill(NaN);
  asked.known.forEach((facts, at) => {
    if (facts) known.set([facts.size, facts.mtimeMs, facts.ctimeMs, facts.ino], at * 4);
  });
  const flags = constants.O_RDONLY | NO_FOLLOW;
  const taken = new Int32Array(new SharedArrayBuffer(4));
  // As text: an agent that outlives its program's folder would not find a file.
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

/** What the thread does. Nothing from outside of this function is there. */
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
    // No more than a few pieces lie in memory at a time.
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
      // Whoever asked looks at it by itself, and says what is wrong.
    }
    if (seen.length === 256) send();
  });
  send();
}
