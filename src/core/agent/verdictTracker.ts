import { type BackupList, dependsOnCopies } from '../backups/backupList';
import type { CopyReport } from '../operations/copy/copyTypes';
import { withGoneCopies } from '../verdict/goneCopies';
import { type Verdict, verdictOf } from '../verdict/verdict';
import { verdictReport, type VerdictReport, verdictText } from '../verdict/verdictReport';
import type { Failure } from './clusterNotifier';
import { failureOf } from './runs';
import type { PolicyBackup } from '../backups/policyBackup';
import type { AgentCluster, AgentDependencies, AgentEvent } from './ports';

type List = BackupList<PolicyBackup>;

/** Adds a cluster's verdict to a notification, as data and in its text. */
export function withVerdict(event: AgentEvent, verdict: VerdictReport): AgentEvent {
  const told = verdictText(withoutRepeatedError(verdict, event));
  return { ...event, text: `${event.text} Verdict: ${told}`, happened: event.text, verdict };
}

/** Returns a verdict for the text of a notification, in which a reason does not repeat the error. */
export function withoutRepeatedError(verdict: VerdictReport, { error }: AgentEvent): VerdictReport {
  const reasons = verdict.reasons.map((reason) =>
    error && reason.text.endsWith(error.message) ? { ...reason, text: '' } : reason,
  );
  return { ...verdict, reasons };
}

/**
 * Keeps a cluster's verdict current. The list that the schedules use is usually enough. If it is not, the locations are
 * listed in the background, so that they never delay a backup.
 */
export class VerdictTracker {
  private list: List | undefined;
  private listing: AbortController | undefined;
  private isOutdated = false;
  private waiting: (() => void)[] = [];
  /** By location: the IDs of the backups whose copy was seen to be gone. */
  private readonly goneCopies = new Map<string, readonly string[]>();

  /** @param track makes the agent wait for work before it exits; the signal is aborted when the agent stops */
  constructor(
    private readonly cluster: () => AgentCluster,
    private readonly deps: Pick<AgentDependencies, 'work' | 'clock'>,
    private readonly track: (work: (signal: AbortSignal) => Promise<void>) => void,
  ) {}

  get current(): Verdict {
    const { name, key, policy, schedulesMake, unreachable, selection, storage, encryption } =
      this.cluster();
    const list = unreachable ? this.unreadable(unreachable) : this.list;
    if (list === undefined) return { state: 'unknown', reasons: [] };
    const judged = { name, key, policy: schedulesMake === 'exports' ? undefined : policy };
    const verdict = verdictOf(
      list,
      { ...judged, selection, storage, encryption },
      this.deps.clock.now(),
    );
    const isWanted = (at: string) => policy.copies?.some(({ to }) => to === at);
    return withGoneCopies(verdict, (at) => (isWanted(at) ? this.goneCopies.get(at) : []), name);
  }

  get report(): VerdictReport {
    return verdictReport(this.current, this.deps.clock.now());
  }

  /** @param list of the storage that the schedules use */
  listed(list: List): void {
    const { policy, schedulesMake, storage } = this.cluster();
    const hasCopies = (policy.copies ?? []).length > 0;
    const needsMore =
      schedulesMake === 'exports' ||
      storage === 'backupFolder' ||
      (hasCopies && dependsOnCopies(list, { policy }, this.deps.clock.now()));
    if (!needsMore) this.settle(list);
    else if (this.listing === undefined || this.isOutdated) this.listAll();
  }

  listingFailed(error: Failure): void {
    this.settle(this.unreadable(error));
  }

  copiesSeen(to: string, gone: readonly string[]): void {
    this.goneCopies.set(to, gone);
  }

  copiesCompared({ to, defects = [], copied, error }: CopyReport): void {
    // A run that has failed may not have seen every copy.
    const before = error === undefined ? [] : (this.goneCopies.get(to) ?? []);
    const found = defects.filter(({ cause, repaired }) => cause !== 'damaged' && !repaired);
    const gone = new Set([...before, ...found.map(({ id }) => id)]);
    for (const id of copied) gone.delete(id);
    this.copiesSeen(to, [...gone]);
  }

  /** Called after work that may have changed the backups. */
  markOutdated(): void {
    this.isOutdated = true;
  }

  /** Calls back, in order, once the verdict reflects all work that has ended. Usually that is at once. */
  whenCurrent(callback: () => void): void {
    if (this.isOutdated || (this.list ?? this.listing) === undefined) this.listAll();
    if (this.listing === undefined) callback();
    else this.waiting.push(callback);
  }

  private listAll(): void {
    this.listing?.abort();
    const listing = new AbortController();
    this.listing = listing;
    this.isOutdated = false;
    this.track(async (stopped) => {
      const signal = AbortSignal.any([stopped, listing.signal]);
      const list = await this.deps.work
        .backups(this.cluster(), { signal })
        .catch((error: unknown) =>
          stopped.aborted ? this.list : this.unreadable(failureOf(error)),
        );
      if (!listing.signal.aborted) this.settle(list);
    });
  }

  private settle(list: List | undefined): void {
    this.listing?.abort();
    this.listing = undefined;
    this.isOutdated = false;
    // This agent runs the schedules, whether or not it could record that.
    this.list = list && { ...list, observed: { ...list.observed, runners: undefined } };
    for (const callback of this.waiting.splice(0)) callback();
  }

  private unreadable(failure: Failure): List {
    const { name, schedulesMake } = this.cluster();
    const what = schedulesMake === 'platformBackups' ? 'platform' : 'backupFolder';
    const error = { ...failure, category: 'failed' } as const;
    return { backups: [], vanished: [], unknown: [{ what, where: name, error }] };
  }
}
