import type { Readable } from 'node:stream';
import { someText } from '../../text/figures';
import { defined } from '../defined';
import { coreErrors } from '../errors';
import type { BackupChoices, ChangeResult, HostedBackup } from '../model';
import type { AnyPlan, PlannedChange, RestorePlan } from '../plan';
import type { ItemisedAdapter, RunContext, RestoreCheck } from '../ports';
import type { ClusterParts } from './context';
import { hasWork, openHead } from './planRestore';
import type { StoredSource } from './source';

/** A backup's bytes. The stream ends only after they are verified. */
export interface CheckedStream {
  stream: Readable;
  close: () => void;
}

/**
 * Plans a restore of single objects again, and refuses it if a chosen change now differs.
 *
 * @throws `core.planChanged`; `run` throws `core.restoreIncomplete` with the result of each change
 */
export async function readyItems(
  source: StoredSource,
  parts: ClusterParts & { adapter: ItemisedAdapter },
  { plan, payloads = {} }: RestoreOptions<RestorePlan>,
  context: RunContext,
  checked: () => Promise<CheckedStream>,
): Promise<ReadyRestore> {
  const { adapter } = parts;
  const request = { content: plan.content, choices: plan.choices ?? {}, payloads };
  const now = await adapter.planChanges(
    { ...request, open: () => openHead(source, parts, context) },
    context,
  );
  refuseOther(plan, now.changes);
  const blocker = now.items.find((item) => item.severity === 'blocker');
  if (blocker !== undefined || !hasWork(now.changes)) {
    throw coreErrors.notRestorable({
      message: `Cluster "${plan.cluster}" can't be restored from ${plan.source}: ${blocker?.title ?? 'none of the chosen objects needs a change'}.`,
      ...defined({ next: blocker?.detail }),
    });
  }
  const run: ReadyRestore['run'] = async (previous) => {
    const { stream, close } = await checked();
    let results: ChangeResult[];
    try {
      results = await adapter.applyChanges({ ...request, stream, changes: now.changes }, context);
    } finally {
      close();
    }
    for (const { id, result, message } of results) {
      const line = `${id}: ${result}${message === undefined ? '' : `, ${message}`}`;
      if (result === 'failed') context.log.error(line);
      else context.log.info(line);
    }
    refuseIncomplete(plan, results, previous);
    return { checks: [], changes: results };
  };
  return { safety: { scope: plan.safetyScope }, run };
}

/** Only confirmed changes are carried out: another action, name or target needs a new confirmation. */
function refuseOther(plan: RestorePlan, now: readonly PlannedChange[]): void {
  const words = (changes: readonly PlannedChange[] | undefined) =>
    new Map(
      changes
        ?.filter(({ chosen }) => chosen)
        .map(({ id, action, target, destructive, stops }) => [
          id,
          JSON.stringify([action, target, destructive ?? false, stops]),
        ]),
    );
  const before = words(plan.changes);
  const after = words(now);
  const other = [...new Set([...before.keys(), ...after.keys()])].filter(
    (id) => before.get(id) !== after.get(id),
  );
  if (other.length === 0) return;
  throw coreErrors.planChanged({
    message: `Cluster "${plan.cluster}" has changed since the plan was made, which affects ${someText(other)}. Nothing was changed.`,
  });
}

function refuseIncomplete(
  plan: RestorePlan,
  results: readonly ChangeResult[],
  previous: string | undefined,
): void {
  const failed = results.filter(({ result }) => result === 'failed');
  const missing = results.filter(({ result }) => result === 'notReached');
  if (failed.length + missing.length === 0) return;
  const done = results.length - failed.length - missing.length;
  const parts = [
    `The restore of "${plan.cluster}" is not complete: ${done} of ${results.length} done`,
    failed.length === 0
      ? undefined
      : `failed: ${someText(failed.map(({ id, message }) => `${id} (${message ?? 'no reason given'})`))}`,
    missing.length === 0 ? undefined : `not started: ${someText(missing.map(({ id }) => id))}`,
  ];
  const back = previous === undefined ? '' : ` ${previous}`;
  throw coreErrors.restoreIncomplete({
    message: `${parts.filter((part) => part !== undefined).join('; ')}.`,
    next: `Fix the problem in the message, then restore again. Completed parts are kept, and only the missing parts are restored.${back}`,
    changes: [...results],
  });
}

/** A restore whose plan was made again under the lock, and has not changed. */
export interface ReadyRestore {
  /** What the safety backup contains, and how it is made. */
  safety: BackupChoices;
  /**
   * Changes the cluster.
   * @param safetyHint a sentence for errors that names the safety backup
   */
  run(previous: string | undefined): Promise<RestoreResult>;
}

export interface RestoreOptions<Plan = AnyPlan> {
  /** The plan that the user confirmed. */
  plan: Plan;
  /** The secrets for the check afterwards, if the restore brings back other tokens. */
  checkSecrets?: Readonly<Record<string, string>> | undefined;
  /** The secret values that the plan was made with. */
  payloads?: Readonly<Record<string, string>> | undefined;
}

export interface RestoreResult {
  /** The ID of the safety backup. */
  safetyBackup?: string;
  checks: RestoreCheck[];
  /** The result for each object, in a restore of single objects. */
  changes?: ChangeResult[];
  /** The backup as the platform reports it after a hosted restore. */
  hosted?: HostedBackup;
}
