import { advise, type Advice } from '../../advice';
import { resumeCommand } from '../../backups/halfRestored';
import type { ItemSelector, RestoreChoices } from '../../model/model';
import type { Place } from '../../ports';
import { selectorOfId } from '../../model/restoreChoices';
import {
  unseenPlaces,
  type Mark,
  type RestoreRecord,
  type UnfinishedRestore,
  type WayOut,
} from '../../model/restoreRecord';
import { defined } from '../../util/defined';
import { endsMark } from './marks';
import { distinct } from '../../util/distinct';
import { needsWayOut } from '../../model/needsWayOut';
import { acceptedAgain } from './finishChoices';

/** The code of the warning that names the ways out of an earlier restore. */
export const UNFINISHED_RESTORE_CODE = 'core.unfinishedRestore';

/** A restore that is about to write. */
export interface Writing {
  places: readonly Place[];
  /** How to run this restore again. Undefined if its choices must not be stored. */
  finish: WayOut | undefined;
  safetyBackup: string | undefined;
  /** The objects other than places that it overwrites. */
  objects: readonly ItemSelector[];
}

/** Whether a restore reads one of the safety backups through which the earlier record goes back. */
export function isGoingBack({ finish }: Pick<Writing, 'finish'>, earlier: RestoreRecord): boolean {
  return earlier.back.some(({ backup }) => backup === finish?.backup);
}

/**
 * Returns the half-restored places that are written only because they are empty, while others of their group keep
 * their files. Nobody has chosen that mix, so they stay part of the earlier restore.
 */
export function filledByChance(
  { places, finish }: Pick<Writing, 'places' | 'finish'>,
  { marks }: RestoreRecord,
): Place[] {
  const isExcluded = (mark: Mark) => finish?.choices.except?.includes(mark.id);
  const groupOf = (mark: Mark) => mark.group ?? mark.id;
  const remaining = marks.filter((mark) => !endsMark(places, mark) && !isExcluded(mark));
  const mixedGroups = new Set(remaining.map(groupOf));
  const inMixedGroups = marks.filter((mark) => mixedGroups.has(groupOf(mark)));
  const waiting = new Set(inMixedGroups.map(({ id }) => id));
  return places.filter(({ id, isReplaced }) => !isReplaced && waiting.has(id));
}

/**
 * Returns the restores that would finish this one, and those that would go back. Each list is run in order.
 *
 * @param earlier the unfinished restores that this one continues; its lists are empty if there are none
 */
export function waysOutOf(
  writing: Writing,
  earlier: RestoreRecord,
): Pick<RestoreRecord, 'finish' | 'back'> {
  const { places, finish } = writing;
  const filled = filledByChance(writing, earlier);
  const own = places.filter((place) => !filled.includes(place));
  if (own.length === 0 || isGoingBack(writing, earlier))
    return { finish: earlier.finish, back: earlier.back };

  // Each place is finished by only one of the restores. Otherwise its programs would start between two of them.
  const changeIds = (some: Place[]) => some.flatMap(({ change }) => change ?? []);
  const isEarlierReplaced = earlier.marks.every((mark) => endsMark(places, mark));
  const finishEarlier = isEarlierReplaced
    ? []
    : earlier.finish.map((way) => without(way, changeIds(own)));
  const finishOwn = finish ? [without(finish, changeIds(filled))] : [];
  return {
    finish: distinct([...finishEarlier, ...finishOwn]),
    back: [...backToSafetyBackup(writing, earlier), ...earlier.back],
  };
}

/** Returns the restore of this run's safety backup, or nothing if that backup has nothing to go back to. */
function backToSafetyBackup(
  { places, safetyBackup, objects, finish }: Writing,
  earlier: RestoreRecord,
): WayOut[] {
  // Of a place that was marked before, this safety backup has only a mix. That place goes back to the earlier safety
  // backup instead, unless that one lacks some of the files that are written now.
  const marked = new Set(earlier.marks.map(({ id }) => id));
  const extended = places.filter((place) => writesMoreFiles(place, earlier));
  const saved = [...places.filter(({ id }) => !marked.has(id)), ...extended];

  // One restore selects either single files or whole places.
  const hasOnlyFiles = saved.every(
    ({ savedAs, savedFiles }) => savedFiles !== undefined || !savedAs,
  );
  const paths = saved.flatMap(({ savedAs, savedDatabase, savedFiles }) => {
    if (savedDatabase !== undefined) return savedDatabase.path;
    return (hasOnlyFiles ? savedFiles : savedAs) ?? [];
  });
  if (!safetyBackup || paths.length === 0) return [];
  const accept = acceptedAgain(finish?.choices);
  if (extended.length > 0) accept.push('core.halfRestoredBackup');
  const choices: RestoreChoices = {
    only: [...paths.map(selectorOfId), ...objects],
    except: [...marked].filter((id) => !extended.some((place) => place.id === id)),
    conflict: 'replace',
    ...(accept.length > 0 && { accept }),
  };
  return [{ backup: safetyBackup, choices }];
}

/** Whether a place goes back file by file, and the restore writes other files of it than those. */
function writesMoreFiles({ id, paths }: Place, { marks, back }: RestoreRecord): boolean {
  const goesBackInPart = back.flatMap(selectedPaths).some((path) => path.startsWith(`${id}/`));
  const marked = marks.map((mark) => ({ id: mark.id, paths: mark.paths, isReplaced: true }));
  return goesBackInPart && !endsMark(marked, { id, paths });
}

/**
 * Whether a later step of going back restores the files of a mark. The present step brings back their mix, so their
 * programs must stay stopped.
 */
export function awaitsLaterStep(
  { id, paths = [] }: Mark,
  { finish }: Pick<Writing, 'finish'>,
  { back }: RestoreRecord,
): boolean {
  const step = back.findIndex(({ backup }) => backup === finish?.backup);
  if (step < 0 || paths.length === 0) return false;
  return back.slice(step + 1).some((way) => {
    const selected = new Set(selectedPaths(way));
    return paths.every((path) => selected.has(id + (path || '/')));
  });
}

function selectedPaths({ choices: { only = [] } }: WayOut): string[] {
  return only.map(({ kind, name }) => `${kind}/${name}`);
}

/** Returns the same restore without these changes. */
function without(way: WayOut, changes: readonly string[]): WayOut {
  const except = [...new Set([...(way.choices.except ?? []), ...changes])];
  return { ...way, choices: { ...way.choices, except } };
}

/** Returns a record as callers show it. Finishing leaves out what was completed, because programs have used that since. */
export function unfinishedOf(record: RestoreRecord): UnfinishedRestore {
  const { since, hasEnded, marks, users, completed } = record;
  const marked = new Set(marks.map(({ id }) => id));
  const inUse = completed.filter(({ id }) => !marked.has(id)).map(({ change }) => change);
  const unseen = unseenPlaces([record]);
  return {
    since,
    halfRestored: [...marked].filter((id) => !unseen.has(id)),
    ...(unseen.size > 0 && { unseen: [...unseen] }),
    ...defined({ progress: record.progress }),
    stopped: users.map(({ name }) => name),
    mayBeRunning: !hasEnded,
    finish: marks.length > 0 ? record.finish.map((way) => without(way, inUse)) : [],
    back: marks.some(({ isSaved }) => isSaved) ? record.back : [],
  };
}

/** Gives one command for each way out. */
export function waysOutAdvice(cluster: string, all: readonly UnfinishedRestore[]): Advice {
  if (!needsWayOut(all)) {
    const way = all.some(({ mayBeRunning }) => mayBeRunning) ? 'keep' : undefined;
    return advise`No data is half restored. To start the programs, run ${resumeCommand(cluster, way)}.`;
  }
  const finish = all.some((restore) => restore.finish.length > 0)
    ? advise`To finish the restore, run ${resumeCommand(cluster, 'finish')}.`
    : 'Restore this data again with "replace".';
  const keeping = all.every(({ record }) => record)
    ? 'keep the cluster as it is'
    : 'use the files as they are';
  const back = all.some((restore) => restore.back.length > 0)
    ? advise`To go back to the state before it, run ${resumeCommand(cluster, 'goBack')}.`
    : advise`No safety backup has an earlier state. To ${keeping}, run ${resumeCommand(cluster, 'keep')}.`;
  return advise`${finish} ${back}`;
}
