import { defined } from '../util/defined';
import type { BackupList } from '../backups/backupList';
import { isMissingFromFolder, type Verdict, type VerdictReason } from '../verdict/verdict';
import { type EventKind, type Hook, isCalledFor } from '../config/hooks';
import type { PolicyConfig } from '../config/policy';
import { copyProblem } from './copyProblem';
import { locationText } from '../copies/copyAddress';
import type { ErrorInfo } from '../errors';
import { truncatedListText } from '../../text/figures';
import type { PolicyBackup } from '../backups/policyBackup';
import type { RetentionStop } from '../retention/guards';
import { isWanted } from './failedWork';
import type { ClusterMemory } from './clusterMemory';
import type { ClusterNotice, OpenProblems } from './openProblems';
import type { AgentEvent } from './ports';
import { LASTING } from '../protection/reasons';
import { MANUAL_BACKUP } from './manualBackupNotifier';

export type Failure = Pick<ErrorInfo, 'code' | 'message' | 'next'>;

/** The key of a problem that is only reported, and fails no run: the machine may just have been off. */
export const CLOCK_JUMP = 'clock';

const VERDICT_RANKS = { restorable: 0, atRisk: 1, unknown: 2, notRestorable: 3 };
/** These are reported even if the verdict was no better before, because no run may fail for a long time. */
const KEY_REASONS: readonly VerdictReason['code'][] = ['keysChanged', 'notOpened'];

/** Turns the results of a cluster's work into problems that open and are solved. */
export class ClusterNotifier {
  /** @param isOnce the process makes no second attempt */
  constructor(
    private readonly name: string,
    private readonly problems: OpenProblems,
    private readonly memory: ClusterMemory,
    private readonly isOnce: boolean,
  ) {}

  /** Forgets the problems of work that the policy no longer asks for, and that so can never succeed. */
  policyRead(policy: PolicyConfig): void {
    for (const key of [...this.memory.all.keys()])
      if (!isWanted(key, policy)) this.problems.forget(key);
  }

  /** As `policyRead`, for a cluster whose backups are not verified on a schedule. */
  notVerifying(): void {
    this.problems.forget('verification');
  }

  /** @param isUsedUp there is no retry before the next scheduled time */
  runFailed(schedule: string, error: Failure, isUsedUp: boolean): void {
    const then =
      isUsedUp && !this.isOnce ? 'The next attempt is the next scheduled backup.' : this.retryText;
    const text = `The scheduled backup of "${this.name}" failed: ${error.message} ${then}`;
    this.workFailed('backup', { kind: 'failed', text, schedule, error });
    // From now on it is one problem, with one notification of its end.
    if (this.problems.get('backup') !== undefined) this.problems.forget(MANUAL_BACKUP);
  }

  missed(schedule: string, since: Date): void {
    const text = `The backup of "${this.name}" scheduled for ${since.toISOString()} was not made.`;
    this.problems.open('missed', { kind: 'missed', text, schedule });
  }

  /** Called when the last scheduled time has a backup. */
  backedUp(schedule: string, backupId?: string): void {
    const text = `Backups of "${this.name}" work again.`;
    this.problems.solve(['backup', 'missed'], text, { schedule, ...defined({ backupId }) });
  }

  /** @param backups all backups of the cluster, with the results that any process has recorded */
  backupsListed(backups: readonly PolicyBackup[]): void {
    // The backups of others matter only for the verdict.
    this.damageListed(
      backups.filter(({ check, missing, foreign }) => check === 'damaged' && !missing && !foreign),
    );
    const unverified = this.problems.get('verification');
    for (const id of unverified?.items ?? []) {
      const backup = backups.find((one) => one.id === id);
      const gone = `The backups of "${this.name}" that could not be verified no longer exist.`;
      if (backup === undefined || backup.missing) this.verified(id, gone);
      else if ((backup.checked ?? -Infinity) > (unverified?.at ?? Infinity)) this.verified(id);
    }
    const failedAt = this.problems.get('rehearsal')?.at ?? Infinity;
    if (backups.some(({ rehearsed }) => rehearsed?.isGood === true && rehearsed.at > failedAt))
      this.rehearsed();
  }

  private damageListed(damaged: PolicyBackup[]): void {
    const items = damaged.sort((a, b) => b.created - a.created).map(({ id }) => id);
    const unreported = new Set(this.problems.unreported('damaged', items));
    const news = damaged.filter(({ id }) => unreported.has(id));
    const textOf = ({ id, created, hosted }: PolicyBackup, count: number) => {
      const made = new Date(created).toISOString();
      const what =
        count === 1
          ? `The backup of "${this.name}" made ${made} is damaged.`
          : `${count} backups of "${this.name}" are damaged. The newest of them was made ${made}.`;
      if (hosted) return what;
      return `${what} If it has an intact copy, "cluster-backup repair ${this.name} --refill" replaces it. Otherwise this is reported until you run "cluster-backup manage delete ${id}".`;
    };
    const [newest] = damaged;
    if (newest !== undefined) {
      const [named = newest] = news;
      this.problems.open(
        'damaged',
        { kind: 'damaged', text: textOf(named, news.length), backupId: named.id },
        { items, isNews: news.length > 0, text: textOf(newest, damaged.length) },
      );
    }
    // A damaged file that has vanished is no good news.
    else if (this.problems.get('vanished') !== undefined) this.problems.forget('damaged');
    else this.problems.solve(['damaged'], `"${this.name}" has no damaged backups any more.`);
  }

  /** Reports backups that were deleted from the backup folder by something else, or whose file was. */
  lossesListed({ backups, vanished }: BackupList<PolicyBackup>): void {
    const items = [...vanished, ...backups.filter(isMissingFromFolder)].map(({ id }) => id);
    if (items.length === 0) {
      const text = `The vanished backups of "${this.name}" are back, or their loss was acknowledged.`;
      this.problems.solve(['vanished'], text);
      return;
    }
    const [backupId] = this.problems.unreported('vanished', items);
    const text = `Backups of "${this.name}" have vanished.`;
    this.problems.open(
      'vanished',
      { kind: 'vanished', text, ...defined({ backupId }) },
      { items, isNews: backupId !== undefined },
    );
  }

  /** Called with the verdict that a notification carries. */
  verdictSent({
    state,
    reasons,
  }: {
    state: Verdict['state'];
    reasons: readonly { code: string }[];
  }): void {
    const codes = reasons.map(({ code }) => code);
    this.memory.set('knownVerdict', { type: 'verdict', state, reasons: codes });
  }

  /** Reports a verdict that got worse, unless other notifications have reported its reasons. The first is no change. */
  verdictFound({ state, reasons, protection = [] }: Verdict): void {
    const lost = protection.filter(
      ({ reason: r }) => r?.code === 'emptied' || r?.code === 'unmounted',
    );
    const entry = this.memory.all.get('knownVerdict');
    const known = entry?.type === 'verdict' ? entry.state : state;
    const open = this.problems.get('verdict');
    const isUnsure = open?.isUnsure === true;
    const isUnreported = state === 'notRestorable' || !reasons.every((r) => this.hasReported(r));
    const overdue = reasons.flatMap(({ code, text }) => (code === 'platformOverdue' ? text : []));
    const knownReasons = entry?.type === 'verdict' ? entry.reasons : undefined;
    const causes = reasons
      .filter(
        (reason) => knownReasons?.includes(reason.code) === false && !this.hasReported(reason),
      )
      .map(({ code }) => code);
    const report = (text: string, isNews = false, items = overdue) =>
      this.problems.open('verdict', { kind: 'verdictWorse', text }, { items, isNews, causes });
    // After a backup works again, the test stays failed until it is repeated.
    const hasNewTestFailure =
      knownReasons?.includes('testFailed') !== true &&
      reasons.some((reason) => reason.code === 'testFailed' && !this.hasReported(reason));
    if (state === 'restorable') {
      if (known === state && !isUnsure) this.problems.forget('verdict');
      else this.problems.solve(['verdict'], `"${this.name}" is restorable again.`);
    } else if (lost.length > 0) {
      // Also while the verdict is at risk for another reason.
      const items = [...lost.map(({ id }) => id), ...overdue];
      const text = `Data of "${this.name}" is missing.`;
      const isNews = this.problems.unreported('verdict', items).length > 0;
      report(text, isNews, items);
    } else if (this.problems.unreported('verdict', overdue).length > 0) {
      // No run of ours fails, so nothing else reports it.
      const text = `The platform's backup of "${this.name}" is overdue.`;
      report(text, true);
    } else if (hasNewTestFailure) {
      report(`The schedules of "${this.name}" have found a problem.`, true);
    } else if (isUnsure || (VERDICT_RANKS[state] > VERDICT_RANKS[known] && isUnreported)) {
      const text = `The verdict of "${this.name}" got worse.`;
      report(text, true);
    } else if (reasons.some(({ code }) => code === 'foldersUndecided' || LASTING.has(code))) {
      // Such a cluster may never have been restorable, and only the user can change that.
      const text = `Backups of "${this.name}" lack ${reasons.some(({ code }) => LASTING.has(code)) ? 'a part of the cluster' : 'folders'}.`;
      report(text);
    } else if (reasons.some((one) => KEY_REASONS.includes(one.code) && !this.hasReported(one))) {
      const text = `The newest backup of "${this.name}" needs another passphrase or other keys.`;
      report(text);
    } else if (open !== undefined && !isUnreported && this.problems.all.length > 1) {
      // The other open problems have reminders of their own.
      this.problems.skipReminder('verdict');
    } else if (open !== undefined) {
      // A reminder must not name a reason that has ended.
      const isTextCurrent = overdue.length > 0 || reasons.some(({ code }) => code === 'testFailed');
      const text = isTextCurrent ? open.text : `The verdict of "${this.name}" got worse.`;
      report(text, false, [...open.items]);
    }
    this.verdictSent({ state, reasons });
  }

  private hasReported({ code, id, cause }: VerdictReason): boolean {
    const open = this.problems.all.map(([key]) => key);
    if (code === 'overdue') return open.includes('backup') || open.includes('missed');
    if (code === 'notOpened' || cause?.reason === 'notOpened')
      return open.includes('backup') || open.includes('verification');
    if (cause !== undefined)
      return this.problems.all.some(([, { text }]) => text.includes(cause.text));
    if (code === 'clusterReplaced') return open.includes('backup');
    if (code === 'dataUnread') return open.includes('verification');
    // The copy run that the damage or the loss starts reports it.
    if (code === 'copyDamaged' || (code === 'notCopied' && id !== undefined)) return true;
    if (code === 'notCopied') return open.some((key) => key.startsWith('copy '));
    return code === 'unreadable' && open.includes('blocked');
  }

  /** Reports a problem that blocks the agent. */
  blocked(error: Failure, key: 'blocked' | 'noClusters' = 'blocked'): void {
    const text = `The agent has a problem with "${this.name}": ${error.message}`;
    this.problems.open(
      key,
      { kind: 'failed', text, error },
      { items: [error.code], cause: error.message },
    );
  }

  unblocked(): void {
    const cause = this.problems.get('blocked')?.cause;
    const was = cause === undefined ? '' : ` It was: ${cause}`;
    const text = `The agent's problem with "${this.name}" is solved.${was}`;
    this.problems.solve(['blocked'], text);
  }

  /** @param wasEmpty this process has reported an empty configuration, perhaps through another cluster */
  configured(wasEmpty: boolean): void {
    const text = `The configuration has a cluster with a policy again: "${this.name}".`;
    if (this.problems.get('noClusters') !== undefined) this.problems.solve(['noClusters'], text);
    else if (wasEmpty) this.problems.tell({ kind: 'recovered', text, solves: ['failed'] });
  }

  /** Reports an incomplete backup, unless the previous one was missing these objects too. */
  incomplete(schedule: string, backupId: string, incomplete: readonly string[], why: string): void {
    const text = `A backup of "${this.name}" was made, but it is incomplete. ${why}`;
    this.problems.open(
      'incomplete',
      { kind: 'incomplete', text, schedule, backupId, incomplete },
      { items: incomplete, isNews: this.problems.unreported('incomplete', incomplete).length > 0 },
    );
  }

  /** A backup is also complete if what the previous one lacked was deleted. */
  complete(schedule: string, backupId: string, inventory: PolicyBackup['inventory']): void {
    const { stored = {}, lost = [] } = inventory ?? {};
    const missed = this.problems.get('incomplete')?.items ?? [];
    const gone = missed.filter((id) => !(id in stored) && lost.some((loss) => loss.id === id));
    const goneText =
      gone.length === 0
        ? ''
        : ` Gone from the cluster, and not in this backup: ${truncatedListText(gone)}.`;
    const text = `The newest backup of "${this.name}" is complete for what the cluster has now.${goneText}`;
    this.problems.solve(['incomplete'], text, { schedule, backupId });
  }

  /** @param failures of those `hooks` that were called for the result of a backup */
  hooksRan(hooks: readonly Hook[], kind: EventKind, failures: readonly AgentEvent[]): void {
    const failedAfter = this.problems.get('hook')?.items ?? [];
    const [first] = failures;
    if (first !== undefined) {
      const { cluster: _, at: __, ...notice } = first;
      const text = failures.map((failure) => failure.text).join(' ');
      const items = [...new Set([...failedAfter, kind])];
      this.problems.open('hook', { ...notice, text }, { items });
      return;
    }
    const skipped = hooks.filter((hook) => !isCalledFor(hook, kind));
    const isUntried = skipped.some(({ on }) => on?.some((event) => failedAfter.includes(event)));
    if (!isUntried || (kind === 'done' && failedAfter.includes(kind)))
      this.problems.solve(['hook'], `The hooks after a backup of "${this.name}" have succeeded.`);
    // A hook for failed backups may never be called again.
    else if (kind === 'done') this.problems.forget('hook');
  }

  heartbeatFailed(error: Failure): void {
    const text = `The backup of "${this.name}" was made, but its heartbeat failed: ${error.message} ${this.retryText}`;
    this.problems.open('heartbeat', { kind: 'hookFailed', text, error }, { items: ['done'] });
  }

  heartbeatCalled(): void {
    this.problems.solve(['heartbeat'], `The heartbeat of "${this.name}" works again.`);
  }

  pruneFailed(error: Failure): void {
    const text = `Pruning the backups of "${this.name}" failed: ${error.message}`;
    this.workFailed('prune', { kind: 'pruneFailed', text, error });
  }

  clockJumped({ text, next }: RetentionStop): void {
    this.problems.open(CLOCK_JUMP, {
      kind: 'pruneFailed',
      text: `Pruning the backups of "${this.name}" is paused. ${text}`,
      error: { code: 'core.pruneStopped', message: text, next },
    });
  }

  pruned(): void {
    this.problems.solve(
      ['prune', CLOCK_JUMP],
      `Pruning the backups of "${this.name}" works again.`,
    );
  }

  /** Backups that can't be verified are one problem, because they usually share a cause. */
  verificationFailed(id: string, error: Failure): void {
    const items = [...new Set([...(this.problems.get('verification')?.items ?? []), id])];
    const text = `A backup of "${this.name}" could not be verified: ${error.message}`;
    this.problems.open(
      'verification',
      { kind: 'checkFailed', text, backupId: id, error },
      { items },
    );
  }

  /** Called when a backup was verified, with any result. */
  verified(id: string, text = `Backups of "${this.name}" can be verified again.`): void {
    const open = this.problems.get('verification');
    if (open?.items.includes(id) !== true) return;
    const items = open.items.filter((other) => other !== id);
    if (items.length === 0) this.problems.solve(['verification'], text);
    else this.memory.set('verification', { ...open, items });
  }

  copyFailed(to: string, error: Failure): void {
    const { key, failed } = copyProblem(this.name, to);
    const text = `${failed} ${error.message} ${this.retryText}`;
    this.workFailed(key, { kind: 'copyFailed', text, error });
  }

  /** Called when a whole run at a location has succeeded. */
  copied(to: string): void {
    const { key, solved } = copyProblem(this.name, to);
    this.problems.solve([key], solved);
  }

  /** A location that can't be copied to either is one problem. */
  copyCheckFailed(to: string, error: Failure): void {
    if (this.problems.get(copyProblem(this.name, to).key) !== undefined) return;
    const text = `The copies of "${this.name}" at ${locationText(to)} could not be verified: ${error.message} ${this.retryText}`;
    this.problems.open(`copyCheck ${to}`, { kind: 'checkFailed', text, error }, { items: [to] });
  }

  copiesChecked(to: string): void {
    const text = `The copies of "${this.name}" at ${locationText(to)} can be verified again.`;
    this.problems.solve([`copyCheck ${to}`], text);
  }

  rehearsalFailed(error: Failure): void {
    const text = `The restore rehearsal of "${this.name}" failed: ${error.message}`;
    this.workFailed('rehearsal', { kind: 'rehearsalFailed', text, error });
  }

  rehearsed(): void {
    this.problems.solve(['rehearsal'], `The restore rehearsal of "${this.name}" succeeded.`);
  }

  /** Work that fails for what blocks the agent, such as a backup folder that is not mounted, is no second problem. */
  private workFailed(key: string, notice: ClusterNotice & { error: Failure }): void {
    if (this.problems.get('blocked')?.items.includes(notice.error.code) !== true)
      this.problems.open(key, notice);
  }

  private get retryText(): string {
    return this.isOnce ? 'A later run of "agent --once" tries again.' : 'The agent will try again.';
  }
}
