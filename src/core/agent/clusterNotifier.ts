import { defined } from '../util/defined';
import type { BackupList } from '../backups/backupList';
import { isMissingFromFolder } from '../backups/verdict';
import type { Verdict, VerdictReason } from '../backups/verdict';
import { locationText } from '../copies/copyAddress';
import type { ErrorInfo } from '../errors';
import { missingObjectsText } from '../model';
import type { PolicyBackup } from '../policy/policyBackup';
import type { AgentEvent } from './ports';

export type Failure = Pick<ErrorInfo, 'code' | 'message' | 'next'>;

/** An event without its cluster and time. */
export type ClusterNotice = Omit<AgentEvent, 'cluster' | 'at'>;

const VERDICT_RANKS = { restorable: 0, atRisk: 1, unknown: 2, notRestorable: 3 };

/**
 * Sends the notifications of one cluster, each only once: for the first failure and for the last retry, for a missed
 * backup until a backup succeeds, for each damaged or vanished backup, for a worse verdict, and when a problem is solved.
 */
export class ClusterNotifier {
  private failures = 0;
  private isLastRetryReported = false;
  private isMissedReported = false;
  private isPruneReported = false;
  private isBlockedReported = false;
  private isRehearsalReported = false;
  /** The missing objects of the last incomplete backup that was reported. */
  private reportedIncomplete = '';
  private isVerdictReported = false;
  /** The verdict that the recipients can assume. The first one is no change, so it is not reported. */
  private knownVerdict: Verdict['state'] | undefined;
  private reportedLost = new Set<string>();
  private readonly reportedDamaged = new Set<string>();
  private readonly reportedUnverified = new Set<string>();
  /** Addresses of locations that backups could not be copied to. */
  private readonly reportedLocations = new Set<string>();

  /** @param notify must not throw */
  constructor(
    private readonly name: string,
    private readonly notify: (notice: ClusterNotice) => void,
  ) {}

  /** @param isUsedUp there is no retry before the next scheduled time */
  runFailed(schedule: string, error: Failure, isUsedUp: boolean): void {
    this.failures += 1;
    const isFirst = this.failures === 1;
    if (!isFirst && (this.isLastRetryReported || !isUsedUp)) return;
    this.isLastRetryReported ||= isUsedUp;
    const times = this.failures === 1 ? '' : ` ${this.failures} times`;
    const then = isUsedUp
      ? 'The next attempt is the next scheduled backup.'
      : 'The agent will try again.';
    const text = `The scheduled backup of "${this.name}" failed${times}: ${error.message} ${then}`;
    this.notify({ kind: 'failed', text, schedule, error });
  }

  missed(schedule: string, since: Date): void {
    if (this.isMissedReported) return;
    this.isMissedReported = true;
    const text = `The backup of "${this.name}" scheduled for ${since.toISOString()} was not made.`;
    this.notify({ kind: 'missed', text, schedule });
  }

  /** Called when the last scheduled time has a backup. */
  backedUp(schedule: string, backupId?: string): void {
    const wasReported = this.failures > 0 || this.isMissedReported;
    this.failures = 0;
    this.isLastRetryReported = false;
    this.isMissedReported = false;
    if (!wasReported) return;
    const text = `Backups of "${this.name}" work again.`;
    this.recovered(text, { schedule, ...defined({ backupId }) });
  }

  /** @param backups all backups of the cluster */
  backupsListed(backups: readonly PolicyBackup[]): void {
    const bad = backups.filter(({ check, missing }) => check === 'damaged' && !missing);
    const unreported = bad.filter(({ id }) => !this.reportedDamaged.has(id));
    for (const { id } of unreported) this.reportedDamaged.add(id);
    const [newest] = unreported.sort((a, b) => b.created - a.created);
    if (newest !== undefined) {
      const made = new Date(newest.created).toISOString();
      const text =
        unreported.length === 1
          ? `The backup of "${this.name}" made ${made} is damaged.`
          : `${unreported.length} backups of "${this.name}" are damaged. The newest of them was made ${made}.`;
      this.notify({ kind: 'damaged', text, backupId: newest.id });
    }
    const isBad = new Set(bad.map(({ id }) => id));
    const reportedCount = this.reportedDamaged.size;
    for (const id of this.reportedDamaged) if (!isBad.has(id)) this.reportedDamaged.delete(id);
    // A damaged file that has vanished is no good news.
    if (reportedCount > 0 && this.reportedDamaged.size === 0 && this.reportedLost.size === 0) {
      this.recovered(`"${this.name}" has no damaged backups any more.`);
    }
    if (this.reportedUnverified.size === 0) return;
    const existingIds = new Set(backups.map(({ id }) => id));
    for (const id of this.reportedUnverified) {
      if (!existingIds.has(id)) this.reportedUnverified.delete(id);
    }
    if (this.reportedUnverified.size > 0) return;
    this.recovered(`The backups of "${this.name}" that could not be verified no longer exist.`);
  }

  /** Reports backups that were deleted from the backup folder by something else, or whose file was. */
  lossesListed({ backups, vanished }: BackupList<PolicyBackup>): void {
    const lost = [...vanished, ...backups.filter(isMissingFromFolder)].map(({ id }) => id);
    const before = this.reportedLost;
    this.reportedLost = new Set(lost);
    const backupId = lost.find((id) => !before.has(id));
    if (backupId !== undefined) {
      this.notify({ kind: 'vanished', text: `Backups of "${this.name}" have vanished.`, backupId });
    } else if (lost.length === 0 && before.size > 0) {
      this.recovered(
        `The vanished backups of "${this.name}" are back, or their loss was acknowledged.`,
      );
    }
  }

  /** Called with the verdict that a notification carried. */
  verdictSent(state: Verdict['state']): void {
    this.knownVerdict = state;
  }

  /** Reports a verdict that got worse, unless other notifications have reported its reasons. */
  verdictFound({ state, reasons }: Verdict): void {
    const known = this.knownVerdict ?? state;
    this.knownVerdict = state;
    if (state === 'restorable' && this.isVerdictReported) {
      this.isVerdictReported = false;
      if (known !== state) this.recovered(`"${this.name}" is restorable again.`);
    }
    if (VERDICT_RANKS[state] <= VERDICT_RANKS[known]) return;
    if (state !== 'notRestorable' && reasons.every((reason) => this.hasReported(reason))) return;
    this.isVerdictReported = true;
    this.notify({ kind: 'verdictWorse', text: `The verdict of "${this.name}" got worse.` });
  }

  private hasReported({ code }: VerdictReason): boolean {
    if (code === 'overdue') return this.failures > 0 || this.isMissedReported;
    if (code === 'notCopied') return this.reportedLocations.size > 0;
    return code === 'unreadable' && this.isBlockedReported;
  }

  /** Reports a problem that blocks the agent, once for as long as it lasts. */
  blocked(error: Failure): void {
    if (this.isBlockedReported) return;
    this.isBlockedReported = true;
    const text = `The agent has a problem with "${this.name}": ${error.message}`;
    this.notify({ kind: 'failed', text, error });
  }

  unblocked(): void {
    if (!this.isBlockedReported) return;
    this.isBlockedReported = false;
    this.recovered(`The agent's problem with "${this.name}" is solved.`);
  }

  configuredAgain(): void {
    this.recovered(`The configuration has a cluster with a policy again: "${this.name}".`);
  }

  /** Reports an incomplete backup, unless the previous one was missing the same objects. */
  incomplete(schedule: string, backupId: string, incomplete: readonly string[]): void {
    const lacks = JSON.stringify(incomplete);
    if (lacks === this.reportedIncomplete) return;
    this.reportedIncomplete = lacks;
    const text = `A backup of "${this.name}" was made, but it is incomplete. ${missingObjectsText(incomplete)}`;
    this.notify({ kind: 'incomplete', text, schedule, backupId, incomplete });
  }

  complete(schedule: string, backupId: string): void {
    if (this.reportedIncomplete === '') return;
    this.reportedIncomplete = '';
    this.recovered(`Backups of "${this.name}" are complete again.`, { schedule, backupId });
  }

  pruneFailed(error: Failure): void {
    if (this.isPruneReported) return;
    this.isPruneReported = true;
    const text = `Pruning the backups of "${this.name}" failed: ${error.message}`;
    this.notify({ kind: 'pruneFailed', text, error });
  }

  pruned(): void {
    if (this.isPruneReported) this.recovered(`Pruning the backups of "${this.name}" works again.`);
    this.isPruneReported = false;
  }

  /**
   * Reports only the first failure until all failed backups are verified or deleted, because they usually share a
   * cause.
   */
  verificationFailed(id: string, error: Failure): void {
    const isFirst = this.reportedUnverified.size === 0;
    this.reportedUnverified.add(id);
    if (!isFirst) return;
    const text = `A backup of "${this.name}" could not be verified: ${error.message}`;
    this.notify({ kind: 'checkFailed', text, backupId: id, error });
  }

  /** Called when a backup was verified, with any result. */
  verified(id: string): void {
    if (!this.reportedUnverified.delete(id) || this.reportedUnverified.size > 0) return;
    this.recovered(`Backups of "${this.name}" can be verified again.`);
  }

  /** Reports a failed copy once for each location, until copying to it works again. */
  copyFailed(to: string, error: Failure): void {
    if (this.reportedLocations.has(to)) return;
    this.reportedLocations.add(to);
    const text = `Copying the backups of "${this.name}" to ${locationText(to)} failed: ${error.message} The agent will try again.`;
    this.notify({ kind: 'copyFailed', text, error });
  }

  copied(to: string): void {
    if (!this.reportedLocations.delete(to)) return;
    this.recovered(`Copying the backups of "${this.name}" to ${locationText(to)} works again.`);
  }

  /**
   * Clears the failure of a location that another process has copied to, and forgets locations that are no longer
   * configured.
   *
   * @param locations all configured locations, and whether each lacks the newest backup
   */
  copiesListed(locations: readonly { to: string; isMissing: boolean }[]): void {
    for (const to of [...this.reportedLocations]) {
      const location = locations.find((one) => one.to === to);
      if (location === undefined) this.reportedLocations.delete(to);
      else if (!location.isMissing) this.copied(to);
    }
  }

  rehearsalFailed(error: Failure): void {
    if (this.isRehearsalReported) return;
    this.isRehearsalReported = true;
    const text = `The restore rehearsal of "${this.name}" failed: ${error.message}`;
    this.notify({ kind: 'rehearsalFailed', text, error });
  }

  rehearsed(): void {
    if (!this.isRehearsalReported) return;
    this.isRehearsalReported = false;
    this.recovered(`The restore rehearsal of "${this.name}" succeeded.`);
  }

  private recovered(text: string, more: Partial<ClusterNotice> = {}): void {
    const openProblems = [
      this.isBlockedReported ? 'the agent has a problem' : '',
      this.failures > 0 || this.isMissedReported ? 'a backup is missing' : '',
      this.reportedDamaged.size > 0 ? `${this.reportedDamaged.size} damaged` : '',
      this.reportedLost.size > 0 ? `${this.reportedLost.size} vanished` : '',
      this.reportedUnverified.size > 0 ? `${this.reportedUnverified.size} not verified` : '',
      this.reportedLocations.size > 0 ? 'copies are missing' : '',
      this.isRehearsalReported ? 'a restore rehearsal failed' : '',
    ].filter((problem) => problem !== '');
    const still = openProblems.length === 0 ? '' : ` Still open: ${openProblems.join(', ')}.`;
    this.notify({ kind: 'recovered', text: text + still, ...more });
  }
}
