import { spawnSync, type ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';

/** A process or folder that must not outlive this process. */
export type Leftover = { child: ChildProcess } | { folder: string };

const leftovers = new Set<Leftover>();
const signalHandlers: (() => Promise<void>)[] = [];
let handlersInstalled = false;
let ending = false;

const isWindows = process.platform === 'win32';

/**
 * Signals the process group that the child leads. Windows has no groups, so the child's process tree is killed instead.
 */
export function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  if (isWindows) {
    spawnSync('taskkill', ['/pid', String(child.pid), '/T', '/F'], { stdio: 'ignore' });
    return;
  }
  try {
    process.kill(-child.pid, signal);
  } catch {
    // The group has already exited.
  }
}

/**
 * Removes the leftover when this process exits. The returned function unregisters it, and deletes it if it is a folder.
 */
export function removeOnExit(leftover: Leftover): () => Promise<void> {
  installExitHandlers();
  leftovers.add(leftover);
  return async () => {
    if ('folder' in leftover) {
      await rm(leftover.folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
    }
    leftovers.delete(leftover);
  };
}

/** Runs `end` before the process exits on a signal, so that programs stop gracefully. */
export function onSignal(end: () => Promise<void>): void {
  installExitHandlers();
  signalHandlers.push(end);
}

function installExitHandlers(): void {
  if (handlersInstalled) return;
  handlersInstalled = true;
  // An 'exit' handler can't wait, so children get SIGKILL and folders are deleted synchronously.
  process.once('exit', removeLeftovers);
  for (const [signal, number] of [
    ['SIGINT', 2],
    ['SIGTERM', 15],
    ['SIGHUP', 1],
  ] as const) {
    process.on(signal, () => {
      if (ending) return;
      ending = true;
      void Promise.allSettled(signalHandlers.map((end) => end())).then(() =>
        process.exit(128 + number),
      );
    });
  }
}

function removeLeftovers(): void {
  for (const leftover of leftovers) {
    if ('child' in leftover) signalGroup(leftover.child, 'SIGKILL');
  }
  for (const leftover of leftovers) {
    if (!('folder' in leftover)) continue;
    try {
      rmSync(leftover.folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
    } catch {
      // A leftover temporary folder is no reason to fail.
    }
  }
}
