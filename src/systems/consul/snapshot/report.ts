import type { SnapshotReport } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { identityOf, type RaftMeta } from '../../shared/raft/meta';
import { needsOf } from '../needs';
import type { RecordFacts } from './recordFacts';
import { isEnterpriseType } from './recordTypes';

/** A warning about a snapshot that is intact. */
interface SnapshotRemark {
  /** The code of the corresponding item in the restore plan. */
  code: 'consul.loginMethods' | 'consul.oldTokens' | 'consul.unknownRecords';
  title: string;
  detail: string;
}

/** Returns what a snapshot lacks or what may go wrong with it. Shown for backups, inspections and restores. */
export function snapshotRemarks({
  facts,
  notUnderstood,
}: Pick<SnapshotReport, 'facts' | 'notUnderstood'>): SnapshotRemark[] {
  // The facts of a part would be misleading.
  if (notUnderstood !== undefined) return [];
  const remarks: SnapshotRemark[] = [];
  const unknown = listFact(facts, 'unknownTypes').filter((name) => !isEnterpriseType(name));
  if (unknown.length > 0) {
    remarks.push({
      code: 'consul.unknownRecords',
      title: `The snapshot has records that this version of Cluster Backup does not know: ${truncatedListText(unknown)}`,
      detail: 'They are restored with the snapshot, but are not shown, searched or compared.',
    });
  }
  const methods = listFact(facts, 'missingAuthMethods');
  if (methods.length > 0) {
    remarks.push({
      code: 'consul.loginMethods',
      title: `Login methods are missing in the snapshot: ${truncatedListText(methods)}`,
      // hashicorp/consul#9784, fixed by #10025.
      detail:
        'Its binding rules name them, but Consul before 1.8.10 and 1.9.5 saves only one method. ' +
        'A restore keeps those that the cluster still has. Create the others again.',
    });
  }
  const tokens = facts['aclTokensWithoutAccessor'];
  if (typeof tokens === 'number') {
    remarks.push({
      code: 'consul.oldTokens',
      title: `${tokens === 1 ? '1 ACL token of the snapshot has' : `${tokens} ACL tokens of the snapshot have`} no accessor`,
      // hashicorp/consul#21368.
      detail:
        'Because of this, Consul 1.16 and later may refuse the snapshot, or fail to start with it. ' +
        'Replace such tokens (they are from before 1.4) before an upgrade.',
    });
  }
  return remarks;
}

export function remarkText({ title, detail }: SnapshotRemark): string {
  return `${title}. ${detail}`;
}

/** Returns a fact that is a list, or an empty list if it is missing. */
export function listFact(facts: SnapshotReport['facts'], name: string): string[] {
  const list = facts[name];
  return Array.isArray(list) ? list : [];
}

/**
 * Builds the report on a snapshot, as far as it was read.
 *
 * @param walked bytes of state.bin whose records were read
 * @param contentBytes bytes of the file that were consumed
 */
export function buildSnapshotReport(
  meta: RaftMeta | undefined,
  facts: RecordFacts,
  walked: number,
  contentBytes: number,
  notUnderstood: string | undefined,
): SnapshotReport {
  const report: SnapshotReport = {
    format: 'consul',
    identity: meta === undefined ? {} : identityOf(meta),
    servers: meta?.servers ?? [],
    stats: facts.stats(),
    totalSize: walked,
    // The counts of a part would look as if objects had been deleted.
    ...(notUnderstood === undefined ? { counts: facts.totals() } : { counts: {}, notUnderstood }),
    facts: facts.facts(),
    contentBytes,
  };
  const needs = needsOf(report);
  return needs.length === 0 ? report : { ...report, needs };
}
