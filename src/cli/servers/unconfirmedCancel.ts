import type { Cli } from '../cli';

const PATIENCE_MS = 3_000;

/**
 * Warns if cancelled work on a server does not end soon, or a second Ctrl+C ends this process first.
 *
 * @returns a function to call when the work has ended
 */
export function warnOfUnconfirmedCancel(
  { out, context: { signal } }: Cli,
  server: string,
): () => void {
  let timer: NodeJS.Timeout | undefined;
  const warn = () => {
    stop();
    out.alert(
      `The server ${server} has not confirmed the cancellation yet, so the work may go on, also if you stop this command with another Ctrl+C. To see or cancel the work, run "cluster-backup --server ${server} manage activities".`,
    );
  };
  const wait = () => {
    timer = setTimeout(warn, PATIENCE_MS);
    process.on('exit', warn);
  };
  const stop = () => {
    clearTimeout(timer);
    process.off('exit', warn);
    signal.removeEventListener('abort', wait);
  };
  signal.addEventListener('abort', wait);
  return stop;
}
