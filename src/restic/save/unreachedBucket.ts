import { resticErrors } from '../errors';

/** restic itself would try for 15 minutes to open a bucket that the node does not reach. */
const MAX_FAILURES_TO_OPEN = 4;

/** Returns a listener for the lines of one run of restic, which stops that run if it can't open its bucket. */
export function stopIfUnreached(node: string, stop: AbortController): (line: string) => void {
  let failures = 0;
  return (line) => {
    const [, reason] = /^Stat\(<config.* retrying after \S+ (.*)/.exec(line) ?? [];
    if (reason === undefined || ++failures < MAX_FAILURES_TO_OPEN) return;
    stop.abort(
      resticErrors.failed({
        message: `restic failed on ${node}: the bucket can't be opened there: ${reason}.`,
        next: 'Let that machine reach the bucket, or remove "repository", so that the data goes to the backup folder.',
      }),
    );
  };
}
