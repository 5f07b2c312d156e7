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
  Unknown,
} from '../../ports';
import { conflictPolicyOf } from '../../model/restoreChoices';
import {
  markedPlaces,
  unseenPlaces,
  type Mark,
  type RestoreRecord,
  type PlaceUser,
} from '../../model/restoreRecord';
import { defined } from '../../util/defined';
import { replacing } from './finishChoices';
import { concerns, groupsOf, mergeUsers, endsMark } from './marks';
import { distinct } from '../../util/distinct';
import type { Records } from './records';
import { awaitsLaterStep, filledByChance, isGoingBack, waysOutOf, type Writing } from './waysOut';

/** Programs are started again also after a cancel. Each may first wait for the health of another. */
const RELEASE_TIMEOUT_MS = 600_000;

/**
 * What this run has done to a place:
 * - `begun`: it may have written a part.
 * - `complete`: it has written and verified everything.
 * - `kept`: it has written nothing, because the place had files that the plan did not show.
 */
type PlaceState = 'begun' | 'complete' | 'kept';

/** What a run has from the first time that it stores its record. */
interface Opened {
  /** The entry on this machine by which a later run notices that this one was killed. */
  run: Awaited<ReturnType<LocalRuns['begin']>>;
  /** The unfinished restores that this one continues, as one record. */
  inherited: RestoreRecord;
}

/**
 * Keeps the record of one restore. The record is stored before a program is stopped or a place is changed, so after a
 * crash it shows at least what was done. `Replacement` documents the public methods.
 *
 * Three terms are used throughout:
 * - A **group** is the places that one program or application uses. They are marked and cleared together.
 * - An **unseen** place is written only if it is empty, and nobody has looked into it yet. Its mark keeps its programs
 *   stopped, but does not allow a later restore to replace its files.
 * - The **inherited** record has what unfinished restores of the same places have left. This run takes it over.
 */
export class ReplacementRun implements Replacement {
  safetyBackup: string | undefined;
  private opened: Opened | undefined;
  /** By the ID of a place. A place without an entry is untouched. */
  private readonly states = new Map<string, PlaceState>();
  /** The IDs of the places that are still unseen. */
  private readonly unseen: Set<string>;
  /** Whether the stored record marks every place that may still be written. */
  private isMarked = false;

  constructor(
    private readonly site: DataSite,
    private readonly records: Records,
    private readonly plan: PlannedData &
      Pick<Writing, 'finish' | 'objects'> & { onMarked?: () => Promise<void> },
    private readonly context: RunContext,
  ) {
    const unseenEarlier = unseenPlaces(records.all);
    const markedEarlier = markedPlaces(records.all);
    // An unfinished restore knows more about the places that it has marked than the new plan does.
    const isUnseen = (place: Place) =>
      markedEarlier.has(place.id) ? unseenEarlier.has(place.id) : place.isUnseen;
    const unseen = plan.places.filter((place) => this.keepsFiles(place) && isUnseen(place));
    this.unseen = new Set(unseen.map(({ id }) => id));
  }

  /** This run's record. Undefined if nothing is stopped or half restored. */
  get record(): RestoreRecord | undefined {
    return this.opened && this.records.get(this.opened.run.id);
  }

  async hold(users: readonly PlaceUser[]): Promise<void> {
    if (users.length === 0) return;
    throwIfCancelled(this.context.signal);
    await this.update((record) => ({ users: mergeUsers([...record.users, ...users]) }));
    await this.site.hold(users, this.context);
  }

  async begin(id: string, access: PlaceAccess): Promise<PlaceWrite> {
    const place = this.plan.places.find((planned) => planned.id === id);
    if (place === undefined) throw coreErrors.planChanged({ message: `${id} is not in the plan.` });
    await assertUnused(id, access, 'before it was written');
    // The plan has not said that this place's files are replaced, so it must have none.
    const found = place.isReplaced ? undefined : await access.look();
    if (found !== undefined && found !== 'missing' && found !== 'empty') {
      if (found === 'hasData' && this.keepsFiles(place)) {
        // This stores the marks without one for this place, so that its programs can start on the files that it has.
        this.states.set(id, 'kept');
        await this.storeMarks(place);
      }
      throw hasFilesError(id, found);
    }
    throwIfCancelled(this.context.signal);

    const isNowSeen = found === 'empty' && this.unseen.has(id);
    if (isNowSeen) this.unseen.delete(id);
    if (!this.isMarked || isNowSeen || place.live) await this.storeMarks(place);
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
      const written = complete.flatMap(({ id, change }) =>
        change === undefined ? [] : { id, change },
      );
      const writtenIds = new Set(written.map(({ id }) => id));
      const others = record.completed.filter(({ id }) => !writtenIds.has(id));
      // `completed` lists what a later "finish" leaves out. If this run has written the safety backup's state, "finish" must still write the place.
      const completed = isGoingBack(this.plan, inherited) ? others : [...others, ...written];
      return { marks: this.marksFor(mixed, inherited), completed };
    });
    this.isMarked = false;
  }

  waitsFor(user: Pick<PlaceUser, 'id' | 'places'>): string[] {
    return this.records.waitsFor(user);
  }

  async release(ids?: readonly string[]): Promise<Map<string, string>> {
    if (this.record === undefined) return new Map();
    const context = { ...this.context, signal: AbortSignal.timeout(RELEASE_TIMEOUT_MS) };
    const { problems } = await this.records.release(this.record.id, context, ids);
    return problems;
  }

  async forget(id: string): Promise<void> {
    const isHeld = this.record?.users.some((user) => user.id === id) ?? false;
    if (!isHeld) return;
    await this.update(({ users }) => ({ users: users.filter((user) => user.id !== id) }));
  }

  /**
   * Removes the marks of the complete places, and starts the programs that may run. The next run tries again what fails here.
   *
   * @param results those of a restore that has failed
   * @returns a sentence for each program that did not start
   */
  async end(results: readonly ChangeResult[] = []): Promise<string[]> {
    let isClean = false;
    try {
      await this.settle();
      const problems = await this.release();
      // The record is stored once more, or deleted if it is empty. So the cluster has the right one even if an earlier save
      // has reported an error, but has reached the cluster.
      if (this.opened !== undefined)
        await this.update((record, inherited) => ({
          hasEnded: true,
          ...this.describeProgress(record, inherited, results),
        }));
      isClean = problems.size === 0;
      return [...problems.values()];
    } finally {
      await this.opened?.run.end(isClean);
    }
  }

  /** Tells apart, for the error's text, the marked places that were written completely and those that were not begun. */
  private describeProgress(
    { marks }: RestoreRecord,
    inherited: RestoreRecord,
    results: readonly ChangeResult[],
  ): Pick<RestoreRecord, 'progress'> {
    const done = new Set(results.flatMap(({ id, result }) => (result === 'done' ? id : [])));
    const written: string[] = [];
    const notStarted: string[] = [];
    for (const { id, change = '' } of this.plan.places) {
      const isItsMark = (mark: Mark) => mark.id === id;
      if (!marks.some(isItsMark) || this.unseen.has(id)) continue;
      const isBegun = this.states.has(id);
      const wasMarkedEarlier = inherited.marks.some(isItsMark);
      if (isBegun && done.has(change)) written.push(id);
      if (!isBegun && !wasMarkedEarlier) notStarted.push(id);
    }
    return written.length + notStarted.length > 0 ? { progress: { written, notStarted } } : {};
  }

  /** Whether files that turn up in a place are kept. They are, unless the plan or the user's choices say "replace". */
  private keepsFiles({ id, change = id, isReplaced }: Place): boolean {
    return !isReplaced && conflictPolicyOf(this.plan.finish?.choices ?? {}, change) !== 'replace';
  }

  /**
   * Stores the marks, and the two restores that would end them. All places that are still to be written are marked at
   * once, because a crash between two of them leaves a mix too. A live place is marked only when it is `next`.
   */
  private async storeMarks(next: Place): Promise<void> {
    const { safetyBackup } = this;
    await this.update((_, inherited) => {
      const { mixed, untouched } = this.sortPlaces(inherited);
      const toWrite = untouched.filter((place) => !place.live || place === next);
      const marks = this.marksFor([...mixed, ...toWrite], inherited);

      const replaceable = this.plan.places.filter(({ id }) => this.mayFinishReplace(id, marks));
      const { finish, back } = waysOutOf({ ...this.plan, safetyBackup }, inherited);
      return {
        marks,
        safetyBackups: (inherited.safetyBackups ?? []).concat(safetyBackup ?? []),
        finish: finish.map((way) => replacing(way, replaceable)),
        back,
      };
    });
    this.isMarked = true;
    await this.plan.onMarked?.();
  }

  /** Finishing may replace what a restore has written, but not the files that a place has, or may have, by itself. */
  private mayFinishReplace(id: string, marks: readonly Mark[]): boolean {
    const mayHaveOwnFiles = this.unseen.has(id) || this.states.get(id) === 'kept';
    if (!mayHaveOwnFiles) return true;
    // Those files may be what an earlier restore has half written.
    return marks.some((mark) => mark.id === id && !mark.isUnseen);
  }

  /**
   * Returns the marks for these places, and the inherited marks that still hold. A place can get both, because they may be
   * about different files.
   */
  private marksFor(places: readonly Place[], inherited: RestoreRecord): Mark[] {
    const { complete } = this.sortPlaces(inherited);
    // An inherited mark ends when this run has written its data, unless the next step of going back writes that again.
    const stillHolds = (mark: Mark) =>
      !endsMark(complete, mark) || awaitsLaterStep(mark, this.plan, inherited);
    const earlier = inherited.marks.filter(stillHolds);

    const groups = groupsOf(places, this.plan.users);
    const own = places.map((place) => this.newMark(place, groups, earlier));

    // An inherited mark for an unseen place is replaced by what this run has found there.
    const isOutdated = ({ id, isUnseen }: Mark) =>
      isUnseen && (this.states.get(id) === 'kept' || own.some((mark) => mark.id === id));
    const upToDate = earlier.filter((mark) => !isOutdated(mark));
    return distinct([...upToDate, ...own]);
  }

  private newMark(place: Place, groups: readonly Place[][], earlier: readonly Mark[]): Mark {
    const { id, paths, savedAs, letsUsersRun, live } = place;
    // If the place was half restored already, this run's safety backup has only that mix. The earlier one counts then.
    const earlierMark = earlier.find((mark) => mark.id === id);
    const isSaved = earlierMark ? earlierMark.isSaved : Boolean(savedAs && this.safetyBackup);
    // A group is named after its first place.
    const members = groups.find((group) => group.some((member) => member.id === id));
    const group = members?.[0]?.id;
    const isUnseen = this.unseen.has(id) || undefined;
    const storedIn = live?.storedIn;
    return { id, ...defined({ paths, isSaved, isUnseen, group, letsUsersRun, storedIn }) };
  }

  /** All places of a group get the same state: `complete` if all are written, `untouched` if none is, and else `mixed`. */
  private sortPlaces(
    inherited: RestoreRecord,
  ): Record<'complete' | 'mixed' | 'untouched', Place[]> {
    const sorted = { complete: [] as Place[], mixed: [] as Place[], untouched: [] as Place[] };
    const places = this.plan.places.filter(({ id }) => this.states.get(id) !== 'kept');
    const filled = filledByChance(this.plan, inherited);
    for (const group of groupsOf(places, this.plan.users)) {
      const states = group.map(({ id }) => this.states.get(id));
      const isWritten = states.every((state) => state === 'complete');
      const isUntouched = states.every((state) => state === undefined);
      // This run has only filled an empty place, while an earlier restore has left others of its group half restored.
      const isPartOfEarlierMix = group.some((place) => filled.includes(place));
      if (isWritten && !isPartOfEarlierMix) sorted.complete.push(...group);
      else if (isUntouched) sorted.untouched.push(...group);
      else sorted.mixed.push(...group);
    }
    return sorted;
  }

  /** Stores the record with the fields that `change` returns. The first call creates it. */
  private async update(
    change: (record: RestoreRecord, inherited: RestoreRecord) => Partial<RestoreRecord>,
  ): Promise<void> {
    await this.records.inTurn(async () => {
      const { inherited } = this.opened ?? (await this.open());
      const record = this.record ?? { ...inherited, users: [], marks: [] };
      await this.records.save({ ...record, ...change(record, inherited) });
    });
  }

  /** Merges the unfinished restores of the same places or programs into this run's record, so that a place has only one way to finish and one to go back. */
  private async open(): Promise<Opened> {
    const earlier = this.records.all.filter((record) => concerns(this.plan, record));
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
      // Going back undoes the newest restore first.
      back: distinct(marked.toReversed().flatMap(({ back }) => back)),
      safetyBackups: distinct(marked.flatMap(({ safetyBackups = [] }) => safetyBackups)),
    };
    try {
      // The merged record is stored before the others are deleted, so that a crash loses no mark.
      if (earlier.length > 0) await this.records.save(inherited);
      for (const { id } of earlier) await this.records.delete(id);
    } catch (error) {
      await run.end(false);
      throw error;
    }
    this.opened = { run, inherited };
    return this.opened;
  }
}

function hasFilesError(id: string, found: 'hasData' | Unknown): Error {
  return coreErrors.placeHasFiles({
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
