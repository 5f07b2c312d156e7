import type { RestoreChoices } from '../../model/model';
import type { UndoChange } from '../../model/changeTypes';
import type { UndoChoices, UndoPlan } from '../../model/plan';
import { defined } from '../../util/defined';

/** Returns the paths that select an object: its folders from the top, and then its own. */
export function selectorsOf(path: string): string[] {
  const folders = [...path.matchAll(/\/(?!$)/g)].map(({ index }) => path.slice(0, index + 1));
  return [...folders, path];
}

export function namedPaths({ only = [], except = [], overwrite = [] }: UndoChoices): string[] {
  return [...only, ...except, ...(overwrite === 'all' ? [] : overwrite)];
}

/** Returns a test for whether an object is chosen. The longest matching path decides. */
export function chooser({ only, except, isExact }: UndoChoices): (path: string) => boolean {
  const rules = new Map<string, boolean>();
  for (const path of only ?? []) rules.set(path, true);
  for (const path of except ?? []) rules.set(path, false);
  // With `isExact`, a folder can still leave out the objects in it.
  const ruleOf = (selector: string, path: string) =>
    isExact && selector !== path && rules.get(selector) ? undefined : rules.get(selector);
  return (path) =>
    selectorsOf(path).reduce(
      (chosen, selector) => ruleOf(selector, path) ?? chosen,
      only === undefined,
    );
}

/** Returns short lists that choose all wanted paths, and none of the others. */
export function selectExactly(
  wanted: readonly string[],
  others: readonly string[],
): { only: string[]; except: string[] } {
  const isWanted = new Map(others.map((path) => [path, false]));
  for (const path of wanted) isWanted.set(path, true);
  /** By folder. `lead`: how many more of its objects are wanted than not. */
  const counts = new Map<string, { total: number; lead: number }>();
  const countOf = (folder = '') => counts.get(folder) ?? { total: 0, lead: 0 };
  for (const [path, want] of isWanted) {
    for (const one of selectorsOf(path)) {
      const { total, lead } = countOf(one);
      counts.set(one, { total: total + 1, lead: lead + (want ? 1 : -1) });
    }
  }
  const rules = new Map<string, boolean>();
  for (const path of isWanted.keys()) {
    let chosen = false;
    const selectors = selectorsOf(path);
    for (const [at, one] of selectors.entries()) {
      const { total, lead } = countOf(one);
      // A folder is named only if that shortens the lists, and no folder below it has the same objects.
      const isNamed = Math.abs(lead) > 1 && countOf(selectors[at + 1]).total < total;
      const want: boolean = isWanted.get(one) ?? (isNamed ? lead > 0 : chosen);
      if (want !== chosen) rules.set(one, want);
      chosen = want;
    }
  }
  const having = (want: boolean) => [...rules.keys()].filter((one) => rules.get(one) === want);
  return { only: having(true).sort(), except: having(false).sort() };
}

/** Returns the choices that name each change by its ID, as the page of a plan edits them. */
export function choicesByChange(
  changes: readonly UndoChange[],
  { accept, answers }: UndoChoices,
): RestoreChoices {
  const overwritten = changes.filter(({ destructive }) => destructive);
  return {
    except: changes.filter(({ chosen }) => !chosen).map(({ id }) => id),
    conflicts: Object.fromEntries(overwritten.map(({ id }) => [id, 'replace'])),
    ...defined({ accept, answers }),
  };
}

/** The reverse of `choicesByChange`, after the choices of this plan were edited. */
export function choicesByPath(
  { changes, requested }: UndoPlan,
  choices: RestoreChoices,
): UndoChoices {
  const all = changes.map(({ id }) => id);
  const leftOut = new Set(choices.except);
  const wanted = all.filter((id) => !leftOut.has(id));
  const isEdited = changes.some(({ id, chosen }) => chosen === leftOut.has(id));
  const { only, except } = isEdited ? selectExactly(wanted, all) : requested;
  const isOverwritten = (id: string) => choices.conflicts?.[id] === 'replace';
  const overwrite = all.filter(isOverwritten);
  // A key can have the path of a folder, which would also overwrite the keys below it.
  const keep = all.filter((id) => !isOverwritten(id) && selectorsOf(id).some(isOverwritten));
  return defined({
    only,
    except,
    isExact: isEdited ? undefined : requested.isExact,
    overwrite,
    keep,
    accept: choices.accept,
    answers: choices.answers,
  });
}

/** Returns the objects that a newer plan overwrites in another version than the user has seen. */
export function unseenOverwrites(seen: UndoPlan, newer: UndoPlan): string[] {
  const versions = new Map(seen.changes.map(({ id, version }) => [id, version]));
  return newer.changes
    .filter(({ id, version, destructive }) => destructive && versions.get(id) !== version)
    .map(({ id }) => id);
}
