import { defined } from '../defined';
import type { EditedPolicy } from '../config/policyText';
import { decide } from '../retention/decide';
import type { RetentionStop } from '../retention/guards';
import type { VaultRetention } from '../config/policy';
import type { PolicyBackup } from './policyBackup';

/** What counts for a cluster: its own fields over the file's. */
export function effectivePolicy({
  own,
  inherited,
}: {
  own?: EditedPolicy | undefined;
  inherited?: EditedPolicy | undefined;
}): EditedPolicy | undefined {
  return own === undefined && inherited === undefined ? undefined : { ...inherited, ...own };
}

/** Backups that a policy lets go of at once; those that only a guard keeps, too. */
export function goingNow(
  policy: VaultRetention | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): { ids: Set<string>; why: Map<string, string>; stopped?: RetentionStop } {
  const { decisions, stopped } = decide(policy, backups, now);
  const going = decisions.filter(({ keep, holds }) => !keep || holds.includes('guard'));
  return {
    ids: new Set(going.map(({ id }) => id)),
    why: new Map(going.map(({ id, why }) => [id, why])),
    ...defined({ stopped }),
  };
}

/**
 * Tells clusters apart where policies are carried out: the same for the agent, the editor and the command line, so
 * that all of them mean the same moments.
 *
 * @param cluster `vault`: the absolute folder of its vault
 */
export function policyKey({ vault, name }: { vault: string; name: string }): string {
  return JSON.stringify([vault, name]);
}
