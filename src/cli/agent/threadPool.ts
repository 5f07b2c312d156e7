import { randomBytes } from 'node:crypto';

/** The number of threads for file operations, unless `UV_THREADPOOL_SIZE` is set. */
const THREAD_COUNT = '64';

/**
 * Gives this process more threads for file operations than Node's default of four. An operation that hangs on a
 * disconnected share never releases its thread, and once all threads are taken no file can be read. Call this before
 * the first file operation. An existing `UV_THREADPOOL_SIZE` is respected.
 */
export function enlargeThreadPool(): void {
  if (process.env.UV_THREADPOOL_SIZE !== undefined) return;
  process.env.UV_THREADPOOL_SIZE = THREAD_COUNT;
  // The first task starts all threads. The variable is then deleted, so that hooks and other programs don't inherit it.
  randomBytes(1, () => undefined);
  delete process.env.UV_THREADPOOL_SIZE;
}
