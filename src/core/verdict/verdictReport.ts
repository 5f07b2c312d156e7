import { ageText } from '../../text/figures';
import type { Verdict, VerdictReason } from './verdict';
import type { Protection } from '../protection/protection';
import type { StartedDatabase } from '../model/manifest';

/** A verdict as scripts get it: in `--json`, `/healthz` and notifications. */
export interface VerdictReport {
  state: Verdict['state'];
  /** The backup to restore from. Absent if there is none. */
  backupId?: string;
  /** The time of that backup's state, in ISO 8601. Absent if it is not known, like `ageSeconds`. */
  takenAt?: string;
  ageSeconds?: number;
  /** The most important first. */
  reasons: Pick<VerdictReason, 'code' | 'text' | 'next'>[];
  /** Nothing is stored outside the platform. */
  onlyOnPlatform?: true;
  /** How many of the cluster's objects are in each state. Absent if there is no backup to restore from. */
  protection?: Record<Protection['state'], number>;
  /** The databases that the last rehearsal has started, each with the backup that it was from. */
  databases?: (StartedDatabase & { backupId: string })[];
}

export const VERDICT_TITLES: Readonly<Record<Verdict['state'], string>> = {
  restorable: 'Restorable',
  atRisk: 'At risk',
  notRestorable: 'Not restorable',
  unknown: 'Unknown',
};

export function verdictReport(verdict: Verdict, now: Date): VerdictReport {
  const { state, backup, reasons, protection, started } = verdict;
  return {
    state,
    ...(backup && { backupId: backup.id }),
    ...(backup &&
      !backup.undated && {
        takenAt: new Date(backup.created).toISOString(),
        ageSeconds: Math.max(0, Math.floor((now.getTime() - backup.created) / 1000)),
      }),
    reasons: reasons.map(({ code, text, next }) => ({ code, text, next })),
    ...(verdict.onlyOnPlatform && { onlyOnPlatform: true }),
    ...(protection && { protection: protectionCounts(protection) }),
    ...(started && {
      databases: started.databases.map((one) => ({ ...one, backupId: started.id })),
    }),
  };
}

function protectionCounts(protection: readonly Protection[]) {
  const count = (state: Protection['state']) =>
    new Set(protection.filter((one) => one.state === state).map(({ id }) => id)).size;
  return {
    protected: count('protected'),
    leftOut: count('leftOut'),
    unprotected: count('unprotected'),
  };
}

/**
 * The state and the backup: `Restorable from backup 01M7…, made 38 minutes ago.`
 *
 * @param by `age` leaves out the ID, where nobody types it
 */
export function verdictHeadline(
  { state, backupId, ageSeconds, reasons }: VerdictReport,
  by: 'id' | 'age' = 'id',
): string {
  if (state === 'unknown') return 'Unknown whether the cluster can be restored.';
  if (backupId === undefined) return `${VERDICT_TITLES[state]}.`;
  const made = ageSeconds === undefined ? undefined : `made ${ageText(0, ageSeconds * 1000)}`;
  const isByAge = by === 'age' && made !== undefined;
  const backup = isByAge ? `the backup ${made}` : `backup ${backupId}${made ? `, ${made}` : ''}`;
  const subject = made && !isByAge ? `${backup},` : backup;
  if (reasons.some(({ code }) => code === 'clusterReplaced'))
    return 'At risk: the backups are of another cluster.';
  if (reasons.some(({ code }) => code === 'rehearsalFailed'))
    return `At risk: ${subject} could not be restored in its rehearsal.`;
  if (state === 'atRisk' && reasons.some(({ code }) => code === 'notReached'))
    return `At risk: some nodes are not in ${backup}.`;
  if (reasons.some(({ code }) => code === 'empty')) return `At risk: ${subject} contains nothing.`;
  const title = state === 'atRisk' ? 'At risk, but restorable' : VERDICT_TITLES[state];
  return `${title} from ${backup}.`;
}

/** The headline, all reasons, and the step that fixes the first. */
export function verdictText(report: VerdictReport): string {
  const { reasons } = report;
  const sentences = [
    verdictHeadline(report),
    ...reasons.map(({ text }) => text),
    reasons[0]?.next,
    report.onlyOnPlatform && 'Nothing is stored outside the platform.',
  ];
  return sentences.filter(Boolean).join(' ');
}
