import { once } from 'node:events';
import { constants } from 'node:fs';
import type { Stats } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { NO_FOLLOW } from './fs/files';

/** The stats that show whether a file has changed. */
export type FileStamp = Pick<Stats, 'size' | 'mtimeMs' | 'ctimeMs' | 'ino'>;

/** The manifests to read. Their backup files are checked too. */
export interface ScanRequest {
  /** Absolute. */
  folder: string;
  names: readonly string[];
  /** The stats of each manifest at the last read. An unchanged one is not read again. */
  known: readonly (FileStamp | undefined)[];
  /** The suffix that a manifest's name adds to its file's name. */
  ending: string;
  /** The size limit for a manifest. */
  maxBytes: number;
}

/** A manifest on the disk, and its backup file. */
export interface ScannedManifest {
  /** Its index in `names`. */
  at: number;
  facts: FileStamp;
  /** Absent if the manifest is unchanged. */
  text?: string;
  /** Absent if there is no regular file. */
  file?: FileStamp;
}

interface ThreadData extends Omit<ScanRequest, 'known'> {
  known: Float64Array;
  flags: number;
  /** How many batches the main thread has handled. */
  handledBatches: Int32Array;
}

/**
 * Reads many manifests of a folder in a separate thread. Node's asynchronous calls go through its thread pool one by
 * one, which for a hundred thousand files costs five times as much as the reading itself. A hanging folder would also
 * block the whole pool.
 *
 * @param onBatch receives the manifests in batches; unreadable ones and those that are not regular files are left out
 */
export async function scanInThread(
  request: ScanRequest,
  onBatch: (batch: ScannedManifest[]) => void,
): Promise<void> {
  const known = new Float64Array(request.names.length * 4).fill(NaN);
  request.known.forEach((facts, at) => {
    if (facts) known.set([facts.size, facts.mtimeMs, facts.ctimeMs, facts.ino], at * 4);
  });
  const flags = constants.O_RDONLY | NO_FOLLOW;
  const taken = new Int32Array(new SharedArrayBuffer(4));
  // The code is passed as text, because an agent may outlive its installation folder.
  const thread = new Worker(`(${scanThreadMain.toString()})()`, {
    eval: true,
    workerData: { ...request, known, flags, handledBatches: taken } satisfies ThreadData,
    transferList: [known.buffer],
  });
  thread.on('message', (batch: ScannedManifest[]) => {
    onBatch(batch);
    Atomics.add(taken, 0, 1);
    Atomics.notify(taken, 0);
  });
  await once(thread, 'exit');
}

/** Runs in the thread, so it can't use anything from outside this function. */
function scanThreadMain(): void {
  const fs = process.getBuiltinModule('node:fs');
  const thread = process.getBuiltinModule('node:worker_threads');
  const { folder, names, known, ending, maxBytes, flags, handledBatches } =
    thread.workerData as ThreadData;
  const stampOf = (path: string): FileStamp | undefined => {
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
  let batch: ScannedManifest[] = [];
  let sent = 0;
  const send = (): void => {
    thread.parentPort?.postMessage(batch);
    batch = [];
    sent += 1;
    // Keeps only a few batches in memory at a time.
    let now = Atomics.load(handledBatches, 0);
    while (sent - now > 16) {
      Atomics.wait(handledBatches, 0, now);
      now = Atomics.load(handledBatches, 0);
    }
  };
  names.forEach((name, at) => {
    const path = `${folder}/${name}`;
    try {
      const facts = stampOf(path);
      if (facts === undefined || facts.size > maxBytes) return;
      const { size, mtimeMs, ctimeMs, ino } = facts;
      const isKnown = [size, mtimeMs, ctimeMs, ino].every((fact, i) => fact === known[at * 4 + i]);
      const file = stampOf(path.slice(0, -ending.length));
      batch.push({ at, facts, ...(!isKnown && { text: textOf(path) }), ...(file && { file }) });
    } catch {
      // The caller reads skipped manifests itself, and reports their errors.
    }
    if (batch.length === 256) send();
  });
  send();
}
