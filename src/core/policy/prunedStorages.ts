import type { PolicyBackup } from '../backups/policyBackup';
import type { FolderRetention, PolicyConfig } from '../config/policy';
import type { BackupModeInfo, SystemDefinition } from '../ports';
import {
  decideRetention,
  type RetentionDecision,
  type RetentionDecisions,
} from '../retention/decide';
import { limitsManualBackups } from '../retention/manualRule';
import { defined } from '../util/defined';
import type { Observations } from '../backups/observations';
import type { RunTimes } from '../ports/folderRecords';
import { decideDeletions } from '../retention/decideDeletions';
import { trustedTime } from '../retention/trustedTime';

/** The first is the default. */
type Modes = readonly Pick<BackupModeInfo, 'id' | 'hosted'>[];

/** The backup folder or the platform, with the part of a policy that applies there. */
export interface PrunedStorage {
  isHosted: boolean;
  /** A mode that stores its backups there. */
  mode: string | undefined;
  policy: FolderRetention;
}

/** Returns the storage of the policy's mode, and then a cluster's other one, to which only `keepManual` applies. */
export function prunedStorages(
  modes: Modes,
  policy: PolicyConfig = {},
): [PrunedStorage, ...PrunedStorage[]] {
  const { mode, keepManual, timeZone, smallerBy } = policy;
  const isHosted = (modes.find(({ id }) => id === mode) ?? modes[0])?.hosted === true;
  const main = { isHosted, mode, policy };
  const other = modes.find(({ hosted = false }) => hosted !== isHosted);
  if (other === undefined || !limitsManualBackups(policy)) return [main];
  const manual = defined({ keepManual, timeZone, smallerBy });
  return [main, { isHosted: !isHosted, mode: other.id, policy: manual }];
}

/** Like `prunedStorages`, without a platform that does not let us delete. */
export function deletableStorages(
  definition: SystemDefinition,
  policy: PolicyConfig | undefined,
): PrunedStorage[] {
  return prunedStorages(definition.capabilities.modes, policy).filter(
    ({ isHosted }) => !isHosted || noPruningReason(definition) === undefined,
  );
}

/** Returns why we can't delete backups on a platform, or undefined if we can. */
export function noPruningReason({ title, capabilities }: SystemDefinition): string | undefined {
  if (capabilities.hosted?.remove !== undefined) return undefined;
  return `${title} does not let other programs delete its backups`;
}

export function backupsIn<T extends PolicyBackup>(
  { isHosted }: PrunedStorage,
  backups: readonly T[],
): T[] {
  return backups.filter(({ hosted = false }) => hosted === isHosted);
}

/**
 * Decides for each storage separately, as its prune does. Backups that are stored elsewhere get no decision.
 *
 * @param runTimes see `Observations.runTimes`
 */
export function decideInStorages(
  storages: readonly PrunedStorage[],
  backups: readonly PolicyBackup[],
  now: Date,
  runTimes?: RunTimes,
): RetentionDecisions {
  const results = storages.map((storage) => {
    const { policy } = storage;
    const stored = backupsIn(storage, backups);
    if (runTimes === undefined) return decideRetention(policy, stored, now);
    const run = { now: now.getTime(), schedules: policy.schedules };
    return decideDeletions(policy, stored, trustedTime(runTimes, run));
  });
  return {
    decisions: results.flatMap(({ decisions }) => decisions),
    ...defined({ stopped: results.find(({ stopped }) => stopped)?.stopped }),
  };
}

/** Returns the decisions by ID, for the backups that the policy applies to, and for those that we can't delete. */
export function decisionsOf(
  {
    definition,
    config,
    observed,
  }: {
    definition: SystemDefinition;
    config: { policy?: PolicyConfig | undefined };
    observed?: Observations | undefined;
  },
  backups: readonly PolicyBackup[],
  now: Date,
): Map<string, RetentionDecision> {
  const storages = config.policy ? deletableStorages(definition, config.policy) : [];
  const { decisions } = decideInStorages(storages, backups, now, observed?.runTimes);
  const why = noPruningReason(definition);
  for (const { id, hosted } of backups)
    if (hosted && why) decisions.push({ id, keep: true, keptBy: ['platform'], why });
  return new Map(decisions.map((decision) => [decision.id, decision]));
}
