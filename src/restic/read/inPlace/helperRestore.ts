import * as z from 'zod';
import { throwIfCancelled } from '../../../core/errors';
import type { HelperShell, RunContext } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import { parseJson } from '../../../core/util/parseJson';
import { resticErrors } from '../../errors';
import { reasonOf } from '../../output';
import type { Repository } from '../../repository';
import { runInHelper, STALL_MINUTES } from '../../helper/helperRun';
import { serveRepository } from '../../helper/tunnel';
import { RemoteRepository } from '../remote/remoteRepository';
import { serveToHelper } from '../remote/serveFiles';
import { VerifiedFiles } from '../remote/verifiedFiles';

const PROBE_SECONDS = 30;

const count = z.number().default(0);

/** From restic's doc/075_scripting.rst. */
const messageSchema = z.union([
  z.object({ error: z.object({ message: z.string() }) }),
  z.object({
    message_type: z.literal('verbose_status'),
    action: z.string(),
    item: z.string(),
    size: count,
  }),
  z.object({
    message_type: z.enum(['status', 'summary']),
    total_bytes: count,
    bytes_restored: count,
    files_restored: count,
    files_skipped: count,
  }),
]);

/** Whether a helper reads the repository itself. Any other reaches it through this machine. */
export function isHelpersBucket(repository: Repository): boolean {
  return repository instanceof RemoteRepository && repository.helpersGetKeys;
}

/** As `DataReader.assertReachable`. restic itself would try again for 15 minutes. */
export async function assertReachable(
  target: { repository: Repository; shell: HelperShell },
  context: RunContext,
): Promise<void> {
  const purpose = `open the ${isHelpersBucket(target.repository) ? 'bucket' : 'repository'}`;
  await readInHelper(target, { purpose, args: ['cat', 'config'], isProbe: true }, context);
}

export interface Reading {
  /** Completes "restic could not". */
  purpose: string;
  args: readonly string[];
  /** Only for a command that reports its progress. */
  phase?: string;
  /** Gives up soon. */
  isProbe?: boolean;
  /** Gets the files whose bytes a verbose restore writes. */
  onChanged?: ((item: string) => void) | undefined;
  /** An error that does not count. */
  ignoredError?: RegExp;
  /** Gets restic's process ID in the helper. */
  onStart?: (pid: number) => void;
  /** Called when a restore has written all, before it verifies. */
  onWritten?: () => void;
}

/** Runs restic in a helper that may only read the repository. @returns how many entries a restore has selected */
export async function readInHelper(
  target: { repository: Repository; shell: HelperShell },
  { purpose, args, phase, isProbe, ignoredError, onStart, onChanged, onWritten }: Reading,
  context: RunContext,
): Promise<number> {
  const stop = new AbortController();
  const signal = AbortSignal.any([context.signal, stop.signal]);
  const failure = (reason: string) =>
    resticErrors.failed({ message: `restic could not ${purpose}: ${reason}.` });
  const stall = isProbe
    ? setTimeout(
        () => stop.abort(failure(`it got no answer in ${PROBE_SECONDS} seconds`)),
        PROBE_SECONDS * 1000,
      )
    : setTimeout(
        () => stop.abort(failure(`it made no progress for ${STALL_MINUTES} minutes`)),
        STALL_MINUTES * 60_000,
      );
  if (phase === undefined && !isProbe) clearTimeout(stall);
  const said: {
    error?: string;
    hasIgnored?: true;
    last?: string;
    progress?: number;
    count?: number;
  } = {};
  const onLine = (line: string) => {
    // A comparison prints one for each file.
    if (line.startsWith('{"message_type":"verbose_status","action":"unchanged"')) return;
    const data = parseJson(line, messageSchema);
    if (isProbe && line.includes('retrying after')) stop.abort(failure(reasonOf(line)));
    else if (data === undefined) said.last = reasonOf(line);
    else if ('error' in data && ignoredError?.test(data.error.message)) said.hasIgnored = true;
    else if ('error' in data) said.error ??= reasonOf(data.error.message);
    else if (data.message_type === 'verbose_status') {
      if (data.action === 'updated' || (data.action === 'restored' && data.size > 0))
        onChanged?.(data.item);
    } else if (data.message_type === 'summary') {
      said.count = data.files_restored + data.files_skipped;
      // The verification that follows reports no progress.
      clearTimeout(stall);
      onWritten?.();
    } else if (phase !== undefined) {
      const progress = data.bytes_restored + data.files_restored + data.files_skipped;
      if (progress !== said.progress) stall.refresh();
      said.progress = progress;
      context.progress({
        phase,
        done: data.bytes_restored,
        total: data.total_bytes,
        unit: 'bytes',
      });
    }
  };
  const run = {
    args: ['--json', '--no-lock', '--cache-dir=/tmp/cache', ...args],
    onLine,
    onStart,
    signal,
  };
  const onFailure = (error: unknown) => stop.abort(error);
  const code = await runWithRepository(target, run, onFailure).catch(onFailure);
  clearTimeout(stall);
  throwIfCancelled(context.signal);
  if (stop.signal.aborted) throw asError(stop.signal.reason);
  const hasOnlyIgnored = said.hasIgnored && said.error === undefined && said.count !== undefined;
  if (code !== 0 && !hasOnlyIgnored)
    throw failure(said.error ?? said.last ?? `it exited with ${String(code)}`);
  return said.count ?? 0;
}

async function runWithRepository(
  { repository, shell }: { repository: Repository; shell: HelperShell },
  run: Omit<Parameters<typeof runInHelper>[1], 'serve'>,
  onFailure: (error: Error) => void,
): Promise<number> {
  const { address } = repository.place;
  if (!(repository instanceof RemoteRepository) || repository.helpersGetKeys) {
    return runInHelper(
      { repository, shell },
      { ...run, serve: (to) => serveRepository(address, to, onFailure, run.signal, 'read') },
    );
  }
  const files = await VerifiedFiles.open(address, repository.hiddenFiles, run.signal);
  return runInHelper(
    { repository: repository.withoutAddress(), shell },
    { ...run, serve: (to) => serveToHelper(files, to, onFailure) },
  ).finally(() => files.close());
}
