import { truncatedListText } from '../../../text/figures';
import type { ChangeResult } from '../../model/changeResult';
import { coreErrors, throwIfCancelled } from '../../errors';
import type {
  DataSite,
  LocalRuns,
  Place,
  PlaceAccess,
  PlaceWrite,
  PlannedData,
  Replacement,
  RunContext,
} from '../../ports';
import { conflictPolicyOf } from '../../model/restoreChoices';
import {
  markedPlaces,
  unseenPlaces,
  type Mark,
  type RestoreRecord,
  type User,
} from '../../model/restoreRecord';
import { defined } from '../../util/defined';
import { replacing } from './finishChoices';
import { concerns, groupsOf, mergeUsers, endsMark } from './marks';
import { distinct } from '../../util/distinct';
import type { Records } from './records';
import { awaitsLaterStep, filledByChance, isGoingBack, waysOutOf, type Writing } from './waysOut';

/** Programs are started again also after a cancel. Each may first wait for the health of another. */
const RELEASE_TIMEOUT_MS = 600_000;

interface Opened {
  run: Awaited<ReturnType<LocalRuns['begin']>>;
  /** The unfinished restores that this one continues, as one record. */
  inherited: RestoreRecord;
}

/** Keeps the record of one restore: it is written before a user is held or a place is changed. */
export class ReplacementRun implements Replacement {
  safetyBackup: string | undefined;
  private opened: Opened | undefined;
  /** `kept`: it has turned out to have files of its own. */
  private readonly states = new Map<string, 'begun' | 'complete' | 'kept'>();
  /** The places whose files would be kept, and that nobody has seen to be empty. */
  private readonly unseen: Set<string>;
  /** Whether the stored record marks every place that may still be written. */
  private isMarked = false;

  constructor(
    private readonly site: DataSite,
    private readonly records: Records,
    private readonly plan: PlannedData & Pick<Writing, 'finish' | 'objects'>,
    private readonly context: RunContext,
  ) {
    const earlier = unseenPlaces(records.all);
    const marked = markedPlaces(records.all);
    const isUnseen = (place: Place) =>
      marked.has(place.id) ? earlier.has(place.id) : place.isUnseen;
    const unseen = plan.places.filter((place) => this.keepsFiles(place) && isUnseen(place));
    this.unseen = new Set(unseen.map(({ id }) => id));
  }

  /** Undefined if nothing is held or half restored. */
  get record(): RestoreRecord | undefined {
    return this.opened && this.records.get(this.opened.run.id);
  }

  async hold(users: readonly User[]): Promise<void> {
    if (users.length === 0) return;
    throwIfCancelled(this.context.signal);
    await this.update((record) => ({ users: mergeUsers([...record.users, ...users]) }));
    await this.site.hold(users, this.context);
  }

  async begin(id: string, access: PlaceAccess): Promise<PlaceWrite> {
    const place = this.plan.places.find((planned) => planned.id === id);
    if (place === undefined) throw coreErrors.planChanged({ message: `${id} is not in the plan.` });
    await assertUnused(id, access, 'before it was written');
    const found = place.isReplaced ? undefined : await access.look();
    if (found === 'hasData' && this.keepsFiles(place)) {
      this.states.set(id, 'kept');
      await this.mark(place);
    }
    if (found !== undefined) assertNoFiles(id, found);
    throwIfCancelled(this.context.signal);
    const isNowSeen = found === 'empty' && this.unseen.delete(id);
    if (!this.isMarked || isNowSeen || place.live) await this.mark(place);
    this.states.set(id, 'begun');
    return {
      complete: async () => {
        await assertUnused(id, access, 'while it was written');
        this.states.set(id, 'complete');
      },
      revert: () => {
        if (this.states.get(id) !== 'kept') this.states.delete(id);
      },
    };
  }

  async settle(): Promise<void> {
    if (!this.isMarked) return;
    await this.update((record, inherited) => {
      const { complete, mixed } = this.sortPlaces(inherited);
      const done = complete.flatMap(({ id, change }) =>
        change === undefined ? [] : { id, change },
      );
      const others = record.completed.filter(({ id }) => !done.some((one) => one.id === id));
      return {
        marks: this.marksOf(mixed, inherited),
        completed: isGoingBack(this.plan, inherited) ? others : [...others, ...done],
      };
    });
    this.isMarked = false;
  }

  waitsFor(user: Pick<User, 'id' | 'places'>): string[] {
    return this.records.waitsFor(user);
  }

  async release(ids?: readonly string[]): Promise<Map<string, string>> {
    if (this.record === undefined) return new Map();
    const context = { ...this.context, signal: AbortSignal.timeout(RELEASE_TIMEOUT_MS) };
    return (await this.records.release(this.record.id, context, ids)).problems;
  }

  async forget(id: string): Promise<void> {
    if (this.record?.users.some((one) => one.id === id) !== true) return;
    await this.update(({ users }) => ({ users: users.filter((one) => one.id !== id) }));
  }

  /** Releases what may start. What fails here is tried again by the next run. @returns why users did not start */
  async end(results: readonly ChangeResult[] = []): Promise<string[]> {
    let isClean = false;
    try {
      await this.settle();
      const problems = await this.release();
      // This also corrects a record that was stored although saving it reported an error.
      if (this.opened !== undefined)
        await this.update((record, inherited) => ({
          hasEnded: true,
          ...this.progressOf(record, inherited, results),
        }));
      isClean = problems.size === 0;
      return [...problems.values()];
    } finally {
      await this.opened?.run.end(isClean);
    }
  }

  private progressOf(
    { marks }: RestoreRecord,
    inherited: RestoreRecord,
    results: readonly ChangeResult[],
  ): Pick<RestoreRecord, 'progress'> {
    const done = new Set(results.flatMap(({ id, result }) => (result === 'done' ? id : [])));
    const [written, notStarted]: [string[], string[]] = [[], []];
    for (const { id, change = '' } of this.plan.places) {
      const isItsMark = (mark: Mark) => mark.id === id;
      if (!marks.some(isItsMark) || this.unseen.has(id)) continue;
      if (this.states.has(id) && done.has(change)) written.push(id);
      else if (!this.states.has(id) && !inherited.marks.some(isItsMark)) notStarted.push(id);
    }
    return written.length + notStarted.length > 0 ? { progress: { written, notStarted } } : {};
  }

  private keepsFiles({ id, change = id, isReplaced }: Place): boolean {
    return !isReplaced && conflictPolicyOf(this.plan.finish?.choices ?? {}, change) !== 'replace';
  }

  /** Marks all open places at once, because a crash between two of them leaves a mix too. A live one waits for its turn. */
  private async mark(next: Place): Promise<void> {
    const { safetyBackup } = this;
    await this.update((_, inherited) => {
      const { mixed, untouched } = this.sortPlaces(inherited);
      const open = untouched.filter((place) => !place.live || place === next);
      const marks = this.marksOf([...mixed, ...open], inherited);
      const hasOwnFiles = (id: string) => this.unseen.has(id) || this.states.get(id) === 'kept';
      const isHalfRestored = (id: string) => marks.some((mark) => mark.id === id && !mark.isUnseen);
      const written = this.plan.places.filter(({ id }) => !hasOwnFiles(id) || isHalfRestored(id));
      const { finish, back } = waysOutOf({ ...this.plan, safetyBackup }, inherited);
      return {
        marks,
        safetyBackups: (inherited.safetyBackups ?? []).concat(safetyBackup ?? []),
        finish: finish.map((way) => replacing(way, written)),
        back,
      };
    });
    this.isMarked = true;
  }

  private marksOf(places: readonly Place[], inherited: RestoreRecord): Mark[] {
    const { complete } = this.sortPlaces(inherited);
    const groups = groupsOf(places, this.plan.users);
    const earlier = inherited.marks.filter(
      (mark) => !endsMark(complete, mark) || awaitsLaterStep(mark, this.plan, inherited),
    );
    const own = places.map(({ id, paths, savedAs, letsUsersRun, live }) => {
      const before = earlier.find((mark) => mark.id === id);
      const isSaved = before ? before.isSaved : Boolean(savedAs && this.safetyBackup);
      const group = groups.find((all) => all.some((one) => one.id === id))?.[0]?.id;
      const isUnseen = this.unseen.has(id) || undefined;
      return { id, ...defined({ paths, isSaved, isUnseen, group, letsUsersRun }), ...live };
    });
    const isOutdated = ({ id, isUnseen }: Mark) =>
      isUnseen && (this.states.get(id) === 'kept' || own.some((mark) => mark.id === id));
    return distinct([...earlier.filter((mark) => !isOutdated(mark)), ...own]);
  }

  /** Sorts the places by the state of their groups. */
  private sortPlaces(
    inherited: RestoreRecord,
  ): Record<'complete' | 'mixed' | 'untouched', Place[]> {
    const sorted = { complete: [] as Place[], mixed: [] as Place[], untouched: [] as Place[] };
    const places = this.plan.places.filter(({ id }) => this.states.get(id) !== 'kept');
    const filled = filledByChance(this.plan, inherited);
    for (const group of groupsOf(places, this.plan.users)) {
      const states = group.map(({ id }) => this.states.get(id));
      const isWritten = states.every((state) => state === 'complete');
      if (isWritten && !group.some((one) => filled.includes(one))) sorted.complete.push(...group);
      else if (states.every((state) => state === undefined)) sorted.untouched.push(...group);
      else sorted.mixed.push(...group);
    }
    return sorted;
  }

  private async update(
    change: (record: RestoreRecord, inherited: RestoreRecord) => Partial<RestoreRecord>,
  ): Promise<void> {
    await this.records.inTurn(async () => {
      const { inherited } = this.opened ?? (await this.open());
      const record = this.record ?? { ...inherited, users: [], marks: [] };
      await this.records.save({ ...record, ...change(record, inherited) });
    });
  }

  /** Takes over the records about the same places and users, so that each has one pair of ways out. */
  private async open(): Promise<Opened> {
    const earlier = this.records.all.filter((one) => concerns(this.plan, one));
    const marked = earlier.filter(({ marks }) => marks.length > 0);
    const run = await this.site.runs.begin(this.context);
    const inherited: RestoreRecord = {
      version: 1,
      id: run.id,
      since: marked[0]?.since ?? this.context.clock.now().toISOString(),
      hasEnded: false,
      users: mergeUsers(earlier.flatMap(({ users }) => users)),
      marks: distinct(marked.flatMap(({ marks }) => marks)),
      completed: distinct(marked.flatMap(({ completed }) => completed)),
      finish: distinct(marked.flatMap(({ finish }) => finish)),
      back: distinct(marked.toReversed().flatMap(({ back }) => back)),
      safetyBackups: distinct(marked.flatMap(({ safetyBackups = [] }) => safetyBackups)),
    };
    try {
      if (earlier.length > 0) await this.records.save(inherited);
      for (const { id } of earlier) await this.records.delete(id);
    } catch (error) {
      await run.end(false);
      throw error;
    }
    return (this.opened = { run, inherited });
  }
}

function assertNoFiles(id: string, found: Awaited<ReturnType<PlaceAccess['look']>>): void {
  if (found === 'missing' || found === 'empty') return;
  throw coreErrors.placeHasFiles({
    message:
      found === 'hasData'
        ? `${id} has files that the plan did not show, so they were kept.`
        : `${id} was kept. It is not known whether it has files, because ${found.because}.`,
  });
}

async function assertUnused(id: string, access: PlaceAccess, when: string): Promise<void> {
  const running = await access.runningUsers();
  if (running.length === 0) return;
  throw coreErrors.placeInUse({
    message: `${truncatedListText(running)} began to use ${id} ${when}.`,
  });
}
