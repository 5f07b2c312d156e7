import { defined } from '../defined';
import { placeText } from '../copyAddress';
import type { ErrorInfo } from '../errors';
import { lacksText } from '../model';
import type { PolicyBackup } from '../policy/policyBackup';
import type { AgentEvent } from './ports';

export type Failure = Pick<ErrorInfo, 'code' | 'message' | 'next'>;

/** An event without its cluster and time. */
export type Notice = Omit<AgentEvent, 'cluster' | 'at'>;

/**
 * Sends the notifications of one cluster, each only once: for the first failure and for the last retry, for a missed
 * backup until a backup succeeds, for each damaged backup, and when a problem is solved.
 */
export class NoticeBook {
  private failures = 0;
  private isUsedUpTold = false;
  private isMissedTold = false;
  private isPruneTold = false;
  private isBlockedTold = false;
  private isRehearsalTold = false;
  /** The missing objects of the last incomplete backup that was reported. */
  private incompleteTold = '';
  private readonly damagedTold = new Set<string>();
  private readonly checksTold = new Set<string>();
  /** Addresses of locations that backups could not be copied to. */
  private readonly copiesTold = new Set<string>();

  /** @param notify must not throw */
  constructor(
    private readonly name: string,
    private readonly tell: (notice: Notice) => void,
  ) {}

  /** @param isUsedUp there is no retry before the next scheduled time */
  runFailed(schedule: string, error: Failure, isUsedUp: boolean): void {
    this.failures += 1;
    const isFirst = this.failures === 1;
    if (!isFirst && (this.isUsedUpTold || !isUsedUp)) return;
    this.isUsedUpTold ||= isUsedUp;
    const times = this.failures === 1 ? '' : ` ${this.failures} times`;
    const then = isUsedUp
      ? 'The next attempt is the next scheduled backup.'
      : 'The agent will try again.';
    const text = `The scheduled backup of "${this.name}" failed${times}: ${error.message} ${then}`;
    this.tell({ kind: 'failed', text, schedule, error });
  }

  missed(schedule: string, since: Date): void {
    if (this.isMissedTold) return;
    this.isMissedTold = true;
    const text = `The backup of "${this.name}" scheduled for ${since.toISOString()} was not made.`;
    this.tell({ kind: 'missed', text, schedule });
  }

  /** Called when the last scheduled time has a backup. */
  backedUp(schedule: string, backupId?: string): void {
    const wasTold = this.failures > 0 || this.isMissedTold;
    this.failures = 0;
    this.isUsedUpTold = false;
    this.isMissedTold = false;
    if (!wasTold) return;
    const text = `Backups of "${this.name}" work again.`;
    this.recovered(text, { schedule, ...defined({ backupId }) });
  }

  /** @param backups all backups of the cluster */
  looked(backups: readonly PolicyBackup[]): void {
    const bad = backups.filter(({ check, missing }) => check === 'damaged' && !missing);
    const fresh = bad.filter(({ id }) => !this.damagedTold.has(id));
    for (const { id } of fresh) this.damagedTold.add(id);
    const [newest] = fresh.sort((a, b) => b.created - a.created);
    if (newest !== undefined) {
      const made = new Date(newest.created).toISOString();
      const text =
        fresh.length === 1
          ? `The backup of "${this.name}" made ${made} is damaged.`
          : `${fresh.length} backups of "${this.name}" are damaged. The newest of them was made ${made}.`;
      this.tell({ kind: 'damaged', text, backupId: newest.id });
    }
    const isBad = new Set(bad.map(({ id }) => id));
    const wereTold = this.damagedTold.size;
    for (const id of this.damagedTold) if (!isBad.has(id)) this.damagedTold.delete(id);
    if (wereTold > 0 && this.damagedTold.size === 0) {
      this.recovered(`"${this.name}" has no damaged backups any more.`);
    }
    if (this.checksTold.size === 0) return;
    const isThere = new Set(backups.map(({ id }) => id));
    for (const id of [...this.checksTold]) if (!isThere.has(id)) this.checked(id);
  }

  /** Reports a problem that blocks the agent, once for as long as it lasts. */
  blocked(error: Failure): void {
    if (this.isBlockedTold) return;
    this.isBlockedTold = true;
    const text = `The agent has a problem with "${this.name}": ${error.message}`;
    this.tell({ kind: 'failed', text, error });
  }

  unblocked(): void {
    if (!this.isBlockedTold) return;
    this.isBlockedTold = false;
    this.recovered(`The agent's problem with "${this.name}" is solved.`);
  }

  /** Reports an incomplete backup, unless the previous one was missing the same objects. */
  incomplete(schedule: string, backupId: string, incomplete: readonly string[]): void {
    const lacks = JSON.stringify(incomplete);
    if (lacks === this.incompleteTold) return;
    this.incompleteTold = lacks;
    const text = `A backup of "${this.name}" was made, but it is incomplete. ${lacksText(incomplete)}`;
    this.tell({ kind: 'incomplete', text, schedule, backupId, incomplete });
  }

  whole(schedule: string, backupId: string): void {
    if (this.incompleteTold === '') return;
    this.incompleteTold = '';
    this.recovered(`Backups of "${this.name}" are complete again.`, { schedule, backupId });
  }

  pruneFailed(error: Failure): void {
    if (this.isPruneTold) return;
    this.isPruneTold = true;
    const text = `Pruning the backups of "${this.name}" failed: ${error.message}`;
    this.tell({ kind: 'pruneFailed', text, error });
  }

  pruned(): void {
    if (this.isPruneTold) this.recovered(`Pruning the backups of "${this.name}" works again.`);
    this.isPruneTold = false;
  }

  /**
   * Reports only the first failure until all failed backups are verified or deleted, because they usually share a
   * cause.
   */
  checkFailed(id: string, error: Failure): void {
    const isFirst = this.checksTold.size === 0;
    this.checksTold.add(id);
    if (!isFirst) return;
    const text = `A backup of "${this.name}" could not be verified: ${error.message}`;
    this.tell({ kind: 'checkFailed', text, backupId: id, error });
  }

  /** Called when a backup was verified, with any result, or no longer exists. */
  checked(id: string): void {
    if (!this.checksTold.delete(id) || this.checksTold.size > 0) return;
    this.recovered(`Backups of "${this.name}" can be verified again.`);
  }

  /** Reports a failed copy once for each location, until copying to it works again. */
  copyFailed(to: string, error: Failure): void {
    if (this.copiesTold.has(to)) return;
    this.copiesTold.add(to);
    const text = `Copying the backups of "${this.name}" to ${placeText(to)} failed: ${error.message} The agent will try again.`;
    this.tell({ kind: 'copyFailed', text, error });
  }

  copied(to: string): void {
    if (!this.copiesTold.delete(to)) return;
    this.recovered(`Copying the backups of "${this.name}" to ${placeText(to)} works again.`);
  }

  /**
   * Clears the failure of a location that another process has copied to, and forgets locations that are no longer
   * configured.
   *
   * @param locations all configured locations, and whether each lacks the newest backup
   */
  copiesLooked(locations: readonly { to: string; isMissing: boolean }[]): void {
    for (const to of [...this.copiesTold]) {
      const location = locations.find((one) => one.to === to);
      if (location === undefined) this.copiesTold.delete(to);
      else if (!location.isMissing) this.copied(to);
    }
  }

  rehearsalFailed(error: Failure): void {
    if (this.isRehearsalTold) return;
    this.isRehearsalTold = true;
    const text = `The restore rehearsal of "${this.name}" failed: ${error.message}`;
    this.tell({ kind: 'rehearsalFailed', text, error });
  }

  rehearsed(): void {
    if (!this.isRehearsalTold) return;
    this.isRehearsalTold = false;
    this.recovered(`The restore rehearsal of "${this.name}" succeeded.`);
  }

  private recovered(text: string, more: Partial<Notice> = {}): void {
    const left = [
      this.isBlockedTold ? 'the agent has a problem' : '',
      this.failures > 0 || this.isMissedTold ? 'a backup is missing' : '',
      this.damagedTold.size > 0 ? `${this.damagedTold.size} damaged` : '',
      this.checksTold.size > 0 ? `${this.checksTold.size} not verified` : '',
      this.copiesTold.size > 0 ? 'copies are missing' : '',
      this.isRehearsalTold ? 'a restore rehearsal failed' : '',
    ].filter((words) => words !== '');
    const still = left.length === 0 ? '' : ` Still open: ${left.join(', ')}.`;
    this.tell({ kind: 'recovered', text: text + still, ...more });
  }
}
