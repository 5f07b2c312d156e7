import { type EventKind, type Hook, isCalledFor } from '../config/hooks';
import type { Clock } from '../ports';
import type { Announcement, ClusterMemory, OpenProblem } from './clusterMemory';
import type { AgentEvent } from './ports';
import { addresseeOf, isReadByPeople } from './addressee';
import { causeOf, isNewCause, reminderOverdueMs } from './reminders';
import { defined } from '../util/defined';

/** An event without its cluster and time. */
export type ClusterNotice = Omit<AgentEvent, 'cluster' | 'at'>;

/** How a `recovered` notification names the problems that remain, by their event. */
const STILL_OPEN: Readonly<Record<string, (items: readonly string[]) => string | undefined>> = {
  failed: () => 'backups fail',
  missed: () => 'a backup is missing',
  damaged: ({ length }) => `${length} damaged`,
  vanished: ({ length }) => `${length} vanished`,
  incomplete: () => 'the last backup is incomplete',
  checkFailed: ({ length }) => `${length} not verified`,
  copyFailed: () => 'copying fails',
  copyLost: () => 'copies are lost',
  pruneFailed: () => 'pruning fails',
  rehearsalFailed: () => 'a restore rehearsal failed',
  // The next successful backup ends the problem of other hooks without a notification.
  hookFailed: (results) => (results.includes('done') ? 'a hook fails' : undefined),
};

/** A backup that is missed because of these problems is no news to people who were told of them. */
const CAUSES_OF_MISSED = ['backup', 'blocked'];

const HOUR = 3_600_000;
/** Nightly work does not fail at the same minute each time. */
const EARLY_MS = HOUR;
/** Without a new failure, a reminder waits for the night's work, which may solve the problem. */
const LATE_MS = 6 * HOUR;
/** A machine that was off first gets this long for its work. */
const WAIT_MS = HOUR / 4;

interface ProblemFacts {
  items?: readonly string[];
  /** Sends the notification in any case. */
  isNews?: boolean;
  /** Describes the whole problem, if the notification has only what is new. */
  text?: string;
  cause?: string;
  /** Identifies the causes of a problem that has no error. */
  causes?: readonly string[];
}

/**
 * A cluster's open problems, by key. Each is notified when it opens, when it affects more, when its cause changes, less
 * and less often while it lasts, and when it is solved. A new recipient is told of those that are open.
 */
export class OpenProblems {
  constructor(
    private readonly memory: ClusterMemory,
    private readonly clock: Clock,
    private readonly announcementOf: (notice: ClusterNotice) => Announcement,
    private readonly recipients: () => readonly Hook[],
  ) {}

  get all(): [string, OpenProblem][] {
    return [...this.memory.all].flatMap(([key, entry]): [string, OpenProblem][] =>
      entry.type === 'problem' ? [[key, entry]] : [],
    );
  }

  get(key: string): OpenProblem | undefined {
    const entry = this.memory.all.get(key);
    return entry?.type === 'problem' ? entry : undefined;
  }

  /** Returns those of the items that the recipients are not known to have heard of. */
  unreported(key: string, items: readonly string[]): string[] {
    const open = this.get(key);
    const reported = new Set(open?.isUnsure === true ? [] : open?.items);
    return items.filter((item) => !reported.has(item));
  }

  /** Records a problem that was just seen, and sends a notification if one is due. */
  open(key: string, notice: ClusterNotice, facts: ProblemFacts = {}): void {
    const { kind, schedule, backupId, error } = notice;
    const { items = [], isNews = false, text = notice.text, cause } = facts;
    const { causes = error === undefined ? [] : [causeOf(error)] } = facts;
    const before = this.get(key);
    const now = this.clock.now().getTime();
    const isSame = before?.text === text && before.items.join() === items.join();
    const problem: OpenProblem = {
      ...before,
      type: 'problem',
      kind,
      text,
      items,
      at: isSame ? before.at : now,
      since: Math.min(before?.since ?? before?.at ?? now, now),
      ...defined({ cause, schedule, backupId, error, next: error?.next }),
    };
    const reported = before?.causes ?? causes;
    const newCauses = causes.filter((seen) => isNewCause(seen, reported));
    if (isNews || before === undefined || before.isUnsure === true) {
      this.send(key, { ...problem, at: now, causes }, notice);
    } else if (newCauses.length > 0) {
      const changed = { ...problem, causes: [...reported, ...newCauses] };
      this.send(key, changed, reminderOf(problem, `${text} The cause has changed.`));
    } else if (reminderOverdueMs(before, now) >= -EARLY_MS) {
      this.send(key, { ...problem, causes }, reminderOf(problem));
    } else if (this.hasNewRecipients(problem)) {
      this.sendToNewRecipients(key, { ...problem, causes: reported });
    } else if (!isSame) this.memory.set(key, problem);
  }

  /** Sends what is due for problems that no work has seen again, such as that of a weekly backup. */
  remind(): void {
    const now = this.clock.now().getTime();
    for (const [key, problem] of this.all) {
      const { waitingSince, isUnsure = false } = problem;
      const isDue = reminderOverdueMs(problem, now) >= LATE_MS;
      if (!isDue && !this.hasNewRecipients(problem)) continue;
      if (waitingSince === undefined) this.memory.set(key, { ...problem, waitingSince: now });
      if (Math.abs(now - (waitingSince ?? now)) < WAIT_MS) continue;
      if (isDue || isUnsure) this.send(key, problem, reminderOf(problem));
      else this.sendToNewRecipients(key, problem);
    }
  }

  /** Leaves out a reminder that is due, because those of other problems say the same. */
  skipReminder(key: string): void {
    const problem = this.get(key);
    const now = this.clock.now().getTime();
    if (problem !== undefined && reminderOverdueMs(problem, now) >= -EARLY_MS)
      this.memory.set(key, { ...problem, sentAt: now });
  }

  /** Sends `recovered` if one of the problems is open. */
  solve(keys: readonly string[], text: string, more: Partial<ClusterNotice> = {}): void {
    const solved = keys.filter((key) => this.get(key) !== undefined);
    if (solved.length === 0) return;
    const announce = this.announcementOf({ ...this.recovery(text, solved), ...more });
    let announced: Promise<void> | undefined;
    for (const key of solved)
      this.memory.set(key, undefined, (ready) => (announced ??= announce(ready)));
  }

  /** Closes a problem without a notification, because no work has shown that it is solved. */
  forget(key: string): void {
    this.memory.set(key, undefined);
  }

  /** Sends a notification about something that is over already. */
  tell(notice: ClusterNotice): void {
    this.memory.announce(this.announcementOf(notice));
  }

  private send(key: string, problem: OpenProblem, notice: ClusterNotice): void {
    this.announce(key, { ...problem, sentAt: this.clock.now().getTime() }, notice);
  }

  private sendToNewRecipients(key: string, problem: OpenProblem): void {
    const { at, sentAt = at, told = [] } = problem;
    this.announce(key, { ...problem, sentAt }, reminderOf(problem), told);
  }

  /** @param told set if the notification is only for the other recipients */
  private announce(
    key: string,
    problem: OpenProblem,
    notice: ClusterNotice,
    told?: readonly string[],
  ): void {
    const isExplained = key === 'missed' && CAUSES_OF_MISSED.some((other) => this.get(other));
    const people = this.recipients().filter(isReadByPeople);
    const except = [...(told ?? []), ...(isExplained ? this.addresseesOf('failed', people) : [])];
    const routing = { problem: key, except, isForNewRecipients: told !== undefined };
    const { isUnsure: _, waitingSince: __, ...sent } = problem;
    const entry = { ...sent, told: this.addresseesOf(problem.kind) };
    this.memory.set(key, entry, this.announcementOf({ ...notice, routing }));
  }

  private hasNewRecipients({ kind, told = [] }: OpenProblem): boolean {
    return this.addresseesOf(kind).some((addressee) => !told.includes(addressee));
  }

  private addresseesOf(kind: EventKind, recipients = this.recipients()): string[] {
    return recipients.filter((hook) => isCalledFor(hook, kind)).map(addresseeOf);
  }

  private recovery(text: string, solved: readonly string[]): ClusterNotice {
    const remaining = this.all
      .filter(([key]) => !solved.includes(key))
      .flatMap(([key, { kind, items }]) =>
        key === 'blocked' ? 'the agent has a problem' : (STILL_OPEN[kind]?.(items) ?? []),
      );
    const solves = [...new Set(solved.flatMap((key) => this.get(key)?.kind ?? []))];
    if (remaining.length === 0) return { kind: 'recovered', text, solves };
    const still = `Still open: ${[...new Set(remaining)].join(', ')}.`;
    return { kind: 'recovered', text: `${text} ${still}`, solves, hasOpenProblems: true };
  }
}

function reminderOf(problem: OpenProblem, text = problem.text): ClusterNotice {
  const { kind, schedule, backupId, error, items } = problem;
  const since = new Date(problem.since ?? problem.at).toISOString();
  return {
    kind,
    text: `${text} Not solved since ${since}.`,
    since,
    ...defined({ schedule, backupId, error }),
    ...(kind === 'incomplete' && { incomplete: items }),
  };
}
