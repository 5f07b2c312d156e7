import { hash } from 'node:crypto';
import type { Hook } from '../config/hooks';
import type { Clock } from '../ports';
import type { Announcement, ClusterMemory, OpenProblem } from './clusterMemory';
import type { AgentEvent } from './ports';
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

/**
 * A cluster's open problems, by key. Each is notified when it opens, when it affects more, when it is seen after the
 * recipients have changed, and when it is solved.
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
    if (entry?.type !== 'problem') return undefined;
    return entry.sentTo === this.recipientsHash ? entry : { ...entry, isUnsure: true };
  }

  /** Returns those of the items that the recipients are not known to have heard of. */
  unreported(key: string, items: readonly string[]): string[] {
    const open = this.get(key);
    const reported = new Set(open?.isUnsure === true ? [] : open?.items);
    return items.filter((item) => !reported.has(item));
  }

  /**
   * Records a problem, and sends the notification unless the problem is open already.
   *
   * @param more.isNews sends it in any case
   * @param more.text describes the whole problem, if the notification has only what is new
   */
  open(
    key: string,
    notice: ClusterNotice,
    more: { items?: readonly string[]; isNews?: boolean; text?: string; cause?: string } = {},
  ): void {
    const { items = [], isNews = false, text = notice.text, cause } = more;
    const before = this.get(key);
    const at = this.clock.now().getTime();
    const problem = {
      type: 'problem',
      kind: notice.kind,
      text,
      at,
      items,
      sentTo: this.recipientsHash,
      ...defined({ cause, next: notice.error?.next }),
    } as const;
    if (isNews || before === undefined || before.isUnsure === true)
      this.memory.set(key, problem, this.announcementOf(notice));
    else if (before.text !== text || before.items.join() !== items.join())
      this.memory.set(key, problem);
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

  private get recipientsHash(): string {
    return hash('sha256', JSON.stringify(this.recipients()));
  }

  private recovery(text: string, solved: readonly string[]): ClusterNotice {
    const remaining = this.all
      .filter(([key]) => !solved.includes(key))
      .flatMap(([key, { kind, items }]) =>
        key === 'blocked' ? 'the agent has a problem' : (STILL_OPEN[kind]?.(items) ?? []),
      );
    const still =
      remaining.length === 0 ? '' : ` Still open: ${[...new Set(remaining)].join(', ')}.`;
    const solves = [...new Set(solved.flatMap((key) => this.get(key)?.kind ?? []))];
    return { kind: 'recovered', text: text + still, solves };
  }
}
