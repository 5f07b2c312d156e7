import type { UndoChoices } from './undoPlan';

/** Returns the paths that select an object: its folders from the top, and then its own. */
export function selectorsOf(path: string): string[] {
  const folders = [...path.matchAll(/\/(?!$)/g)].map(({ index }) => path.slice(0, index + 1));
  return [...folders, path];
}

/** Returns a test for whether an object is chosen. The longest matching path decides. */
export function chooser({ only, except }: UndoChoices): (path: string) => boolean {
  const rules = new Map<string, boolean>();
  for (const path of only ?? []) rules.set(path, true);
  for (const path of except ?? []) rules.set(path, false);
  return (path) =>
    selectorsOf(path).reduce((chosen, one) => rules.get(one) ?? chosen, only === undefined);
}

/** Returns short lists that choose all wanted paths, and none of the others. */
export function selectExactly(
  wanted: readonly string[],
  others: readonly string[],
): { only: string[]; except: string[] } {
  const isWanted = new Map(others.map((path) => [path, false]));
  for (const path of wanted) isWanted.set(path, true);
  /** By folder: how many more objects are wanted than not. */
  const majority = new Map<string, number>();
  for (const [path, want] of isWanted) {
    for (const one of selectorsOf(path))
      majority.set(one, (majority.get(one) ?? 0) + (want ? 1 : -1));
  }
  const rules = new Map<string, boolean>();
  for (const path of isWanted.keys()) {
    let chosen = false;
    for (const one of selectorsOf(path)) {
      const lead = majority.get(one) ?? 0;
      const want: boolean = isWanted.get(one) ?? (Math.abs(lead) > 1 ? lead > 0 : chosen);
      if (want !== chosen) rules.set(one, want);
      chosen = want;
    }
  }
  const having = (want: boolean) => [...rules.keys()].filter((one) => rules.get(one) === want);
  return { only: having(true).sort(), except: having(false).sort() };
}
