import type { CachedReads, RestorePlan } from '../../model/plan';
import type { RunContext } from '../../ports';
import type { StoredSource } from '../storedSource';
import { isDamageCode } from '../verifySource';

/* A plan contains the results of slow reads of the backup and the cluster. This file decides how long the next plan or the restore may reuse them. */

/** How long a plan with other choices reuses reads of the cluster. It is short, because programs keep writing. */
const NEXT_PLAN_MS = 60_000;
/** How long a restore reuses a read with `isLasting`. It needs a limit, because a plan's page may stay open for days. */
const LASTING_MS = 15 * 60_000;
/** A restore that starts this soon after its plan, as in a script, does not count the rows again. */
const AT_ONCE_MS = 500;

type Timed = Pick<RunContext, 'clock'>;

/** Returns `known` if the backup's file is unchanged since that plan has verified it. A damaged backup is verified again, because it may have been repaired. */
export async function ifStillVerified(
  known: RestorePlan | undefined,
  source: StoredSource,
): Promise<RestorePlan | undefined> {
  if (known === undefined || known.items.some(({ code }) => isDamageCode(code))) return undefined;
  return (await source.version?.()) === known.sourceVersion ? known : undefined;
}

export function readsForNextPlan(known: RestorePlan | undefined, context: Timed) {
  return {
    cachedReads: readsWhere(known, (read) => ageOf(read, context) < NEXT_PLAN_MS),
    countedRows: ageOf(known?.countedRows, context) < NEXT_PLAN_MS ? known?.countedRows : undefined,
  };
}

export function readsForRestore(plan: RestorePlan, context: Timed) {
  return {
    cachedReads: readsWhere(plan, (read) => read.isLasting && ageOf(read, context) < LASTING_MS),
    countedRows: ageOf(plan.countedRows, context) < AT_ONCE_MS ? plan.countedRows : undefined,
  };
}

function readsWhere(
  plan: RestorePlan | undefined,
  isValid: (read: CachedReads[string]) => boolean | undefined,
): CachedReads {
  const reads = Object.entries(plan?.cachedReads ?? {});
  return Object.fromEntries(reads.filter(([, read]) => isValid(read)));
}

function ageOf(read: { at: number } | undefined, { clock }: Timed): number {
  return read ? Math.abs(clock.now().getTime() - read.at) : Infinity;
}
