import { asError } from '../../core/util/catchErrors';
import { runInHelper, STALL_MINUTES } from '../helper/helperRun';
import { serveRepository } from '../helper/tunnel';
import { stopIfUnreached } from './unreachedBucket';

/**
 * Stores a copy of a snapshot without some files. It runs in the helper, because patterns differ on Windows.
 *
 * @returns the beginning of the copy's ID, or undefined if restic made none
 */
export async function copyWithout(
  target: Parameters<typeof runInHelper>[0] & { node: string },
  snapshot: string,
  patterns: Iterable<string>,
  cancel: AbortSignal,
): Promise<string | undefined> {
  const stop = new AbortController();
  const timeout = AbortSignal.timeout(STALL_MINUTES * 60_000);
  const signal = AbortSignal.any([cancel, stop.signal, timeout]);
  const exclusions = [...patterns].map((pattern) => `--exclude=${pattern}`);
  const { address } = target.repository.place;
  const watchBucket = stopIfUnreached(target.node, stop);
  let copy: string | undefined;
  const code = await runInHelper(target, {
    args: ['rewrite', '--cache-dir=/tmp/cache', ...exclusions, snapshot],
    onLine: (line) => {
      copy = /^saved new snapshot ([0-9a-f]{8,})$/.exec(line)?.[1] ?? copy;
      watchBucket(line);
    },
    serve: (connection) => serveRepository(address, connection, (why) => stop.abort(why), signal),
    signal,
  }).catch((error: unknown) => {
    throw asError(stop.signal.reason ?? error);
  });
  return code === 0 ? copy : undefined;
}
