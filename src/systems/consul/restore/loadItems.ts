import type { RestorePlanItem } from '../../../core/model/plan';
import { blocker, info, unlessAccepted } from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import { UNLOADABLE } from '../planCodes';
import { brokenRules, brokenRulesText, rulesBrokenFor } from '../snapshot/loadRules';
import type { Versions } from './versionItems';

const ONLY_KEYS = {
  action: 'Restore Only the Keys',
  choices: { only: [{ kind: 'kv', name: '' }] },
};

/** Blocks a snapshot that would crash the cluster. The user can overrule that only if the version is not known. */
export function loadItems(
  { facts, counts }: SnapshotReport,
  { target, madeBy, accept }: Versions,
): RestorePlanItem[] {
  const rules = rulesBrokenFor(facts, target ?? madeBy);
  if (rules.length === 0) {
    // This line also replaces the warning that the backup has from its own version.
    const isRefusedByMaker = brokenRules(facts).some((rule) => rule.appliesTo(madeBy ?? '0'));
    const title = `Consul ${target ?? ''} loads the records that an earlier version refuses`;
    return isRefusedByMaker ? [info(UNLOADABLE, title)] : [];
  }
  const title =
    target === undefined
      ? 'This backup may crash the cluster, whose version is not known'
      : `This backup would crash Consul ${target}`;
  const detail = `${brokenRulesText(rules)} Restore only its keys, or restore an earlier backup.`;
  const line = blocker(UNLOADABLE, title, detail, {
    ...(target === undefined && { acceptable: true }),
    ...(counts['KVS'] !== undefined && { instead: [ONLY_KEYS] }),
  });
  return [unlessAccepted(line, accept)];
}
