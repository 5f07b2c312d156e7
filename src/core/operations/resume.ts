import type { Adapter, RunContext, VaultLock } from '../ports';
import type { ClusterParts } from './context';
import { lockWhereWritable, holding } from './whereWritable';

/**
 * Does what a run that was cut off has left to do, e.g. brings services back that it had stopped. For a caller that
 * holds the cluster's lock: nobody else works on it then, so what is left is nobody's.
 *
 * @returns what was done, for people
 */
export async function finishInterrupted(
  { adapter, name }: Pick<ClusterParts, 'adapter' | 'name'>,
  context: RunContext,
): Promise<string[]> {
  const left = (await adapter.interrupted?.()) ?? [];
  if (left.length === 0 || adapter.resume === undefined) return [];
  context.progress({ phase: 'Completing an interrupted run' });
  context.log.warn(
    `Cluster "${name}": an earlier run was interrupted and left: ${left.join('; ')}.`,
  );
  const done = await adapter.resume(context);
  for (const line of done) context.log.info(line);
  return done;
}

/**
 * Clears away what a backup that was killed has left in the vault. For a caller that holds the cluster's lock: whose it was
 * may have been killed a moment ago.
 */
export async function clearKilled(
  { vault, name }: Pick<ClusterParts, 'vault' | 'name'>,
  { log }: Pick<RunContext, 'log'>,
): Promise<void> {
  for (const left of await vault.recover(name)) log.info(`Cleaned up after a crash: ${left}.`);
}

/** As `finishInterrupted`, where nobody holds the lock; does nothing while somebody works on the cluster. */
export async function resumeInterrupted(
  parts: ClusterParts,
  context: RunContext,
): Promise<string[]> {
  if (((await parts.adapter.interrupted?.()) ?? []).length === 0) return [];
  const purpose = 'complete an interrupted run';
  const lock = await lockWhereWritable(parts.vault, parts.name, purpose, context.log);
  return holding(lock, context, (c) => finishInterrupted(parts, c));
}

/** Runs while nobody else works on the cluster. With an adapter, an interrupted run is finished first. */
export async function lockedFor<T>(
  { vault, name, adapter }: Pick<ClusterParts, 'vault' | 'name'> & { adapter: Adapter | undefined },
  purpose: string,
  context: RunContext,
  run: (context: RunContext, lock: VaultLock) => Promise<T>,
): Promise<T> {
  const lock = await lockWhereWritable(vault, name, purpose, context.log);
  return holding(lock, context, async (c) => {
    if (adapter !== undefined) await finishInterrupted({ adapter, name }, c);
    return run(c, lock);
  });
}
