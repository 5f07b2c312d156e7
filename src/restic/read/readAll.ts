import { readFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DataPath, HelperShell, RunContext } from '../../core/ports';
import type { Repository } from '../repository';
import { runScript } from './inPlace/helperFiles';
import { readInHelper } from './inPlace/helperRestore';

const WATCH_INTERVAL_MS = 2000;

/** `bytes` and `phase` are for the progress. */
type SavedPath = Omit<DataPath, 'repository'> & { bytes?: number | undefined; phase: string };

/** Reads all data at a path, and discards it. @throws `restic.failed` if any is damaged */
export function readAllHere(
  repository: Repository,
  at: SavedPath,
  context: Pick<RunContext, 'signal' | 'progress'>,
) {
  const { signal } = context;
  // A pipe would take three times as long.
  const args = ['dump', '--no-lock', `--target=${devNull}`, at.snapshot, at.path];
  return withProgress(
    at,
    context,
    (path) => readFile(path, 'utf8'),
    (onStart) => repository.run(args, { purpose: 'read data from', signal, onStart }),
  );
}

/** As `readAllHere`, on the helper's node. */
export function readAllInHelper(
  target: { repository: Repository; shell: HelperShell },
  at: SavedPath,
  context: RunContext,
) {
  const args = ['dump', '--target=/dev/null', at.snapshot, at.path];
  const readText = (path: string) => {
    const script = { purpose: 'watch restic', script: 'cat "$1" >&2', args: [path] };
    return runScript(target.shell, script, context.signal);
  };
  return withProgress(at, context, readText, (onStart) =>
    readInHelper(target, { purpose: 'read all files', args, onStart }, context),
  );
}

/** `restic dump` reports no progress, but Linux counts the bytes that a process has written (proc_pid_io(5)). */
async function withProgress(
  { phase, bytes: total }: SavedPath,
  { progress }: Pick<RunContext, 'progress'>,
  readText: (path: string) => Promise<string>,
  run: (onStart: (pid: number) => void) => Promise<unknown>,
): Promise<void> {
  const ended = new AbortController();
  const watch = async (pid: number) => {
    while (total !== undefined) {
      await sleep(WATCH_INTERVAL_MS, undefined, { signal: ended.signal });
      const [, written] = /wchar: (\d+)/.exec(await readText(`/proc/${pid}/io`)) ?? [];
      if (written === undefined || ended.signal.aborted) return;
      progress({ phase, done: Math.min(Number(written), total), total, unit: 'bytes' });
    }
  };
  progress({ phase });
  // On another system, the phase has no figures.
  await run((pid) => void watch(pid).catch(() => undefined)).finally(() => ended.abort());
}
