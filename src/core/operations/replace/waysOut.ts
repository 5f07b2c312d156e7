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

/** The code of the warning that names the ways out of an earlier restore. */
export const UNFINISHED_RESTORE_CODE = 'core.unfinishedRestore';

/** A restore that is about to write. */
export interface Writing {
  places: readonly Place[];
  finish: WayOut | undefined;
  safetyBackup: string | undefined;
  /** The objects other than places that it overwrites. */
  objects: readonly ItemSelector[];
}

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
  const kept = marks.filter(
    (mark) => !endsMark(places, mark) && !finish?.choices.except?.includes(mark.id),
  );
  const groups = new Set(kept.map(({ id, group = id }) => group));
  const waiting = new Set(
    marks.filter(({ id, group = id }) => groups.has(group)).map(({ id }) => id),
  );
  return places.filter(({ id, isReplaced }) => !isReplaced && waiting.has(id));
}

/** Adds a restore to the ways out of the unfinished ones that it continues. */
export function waysOutOf(
  { places, finish, safetyBackup, objects }: Writing,
  earlier: RestoreRecord,
): Pick<RestoreRecord, 'finish' | 'back'> {
  const filled = filledByChance({ places, finish }, earlier);
  const own = places.filter((one) => !filled.includes(one));
  if (own.length === 0 || isGoingBack({ finish }, earlier))
    return { finish: earlier.finish, back: earlier.back };

  const isSuperseded = earlier.marks.every((mark) => endsMark(places, mark));
  // Each place is in one of the restores. Otherwise its programs would start between them.
  const changesOf = (some: Place[]) => some.flatMap(({ change }) => change ?? []);
  const remaining = isSuperseded ? [] : earlier.finish.map((way) => without(way, changesOf(own)));
  // This safety backup has a mix of what was marked before, so that goes back to the earlier one.
  const marked = new Set(earlier.marks.map(({ id }) => id));
  const extended = places.filter((place) => writesMoreFiles(place, earlier));
  const saving = [...places.filter(({ id }) => !marked.has(id)), ...extended];
  // One restore has either files or whole places.
  const hasOnlyFiles = saving.every(({ savedAs, savedFiles }) => savedFiles ?? !savedAs);
  const saved = saving.flatMap(
    ({ savedAs, savedDatabase, savedFiles }) =>
      savedDatabase?.path ?? (hasOnlyFiles ? savedFiles : savedAs) ?? [],
  );
  const choices: RestoreChoices = {
    only: [...saved.map(selectorOfId), ...objects],
    except: [...marked].filter((id) => !extended.some((place) => place.id === id)),
    conflict: 'replace',
    ...(extended.length > 0 && { accept: ['core.halfRestoredBackup'] }),
  };
  const back = safetyBackup && saved.length > 0 ? [{ backup: safetyBackup, choices }] : [];
  return {
    finish: distinct([...remaining, ...(finish ? [without(finish, changesOf(filled))] : [])]),
    back: [...back, ...earlier.back],
  };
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

function without(way: WayOut, changes: readonly string[]): WayOut {
  const except = [...new Set([...(way.choices.except ?? []), ...changes])];
  return { ...way, choices: { ...way.choices, except } };
}

export function unfinishedOf(record: RestoreRecord): UnfinishedRestore {
  const { since, hasEnded, marks, users, completed } = record;
  const marked = new Set(marks.map(({ id }) => id));
  const inUse = completed.flatMap(({ id, change }) => (marked.has(id) ? [] : change));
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
  const finish = all.some((one) => one.finish.length > 0)
    ? advise`To finish the restore, run ${resumeCommand(cluster, 'finish')}.`
    : 'Restore this data again with "replace".';
  const back = all.some((one) => one.back.length > 0)
    ? advise`To go back to the state before it, run ${resumeCommand(cluster, 'goBack')}.`
    : advise`No safety backup has an earlier state. To use the files as they are, run ${resumeCommand(cluster, 'keep')}.`;
  return advise`${finish} ${back}`;
}
