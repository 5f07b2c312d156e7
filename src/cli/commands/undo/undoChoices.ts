import { chooser, selectorsOf } from '../../../core/operations/undo/selection';
import type { UndoChoices, UndoPlan } from '../../../core/model/plan';
import { defined } from '../../../core/util/defined';
import { cliErrors } from '../../cliErrors';
import { withSimilarPath } from '../../lookup/missingPath';
import type { Decisions } from '../../terminal/blockedPlan';
import { changesAt, otherSpelling, usualSpelling } from '../../options/paths';
import type { ChoiceOptions } from '../../options/restoreChoices';

/** The options of `undo` that choose what is written. */
export interface UndoOptions extends Pick<ChoiceOptions, 'accept' | 'answer' | 'conflict'> {
  only?: string[];
  /** Not a flag: it is set for going back from a restore. */
  isExact?: boolean;
  except?: string[];
}

export function undoDecisions(options: UndoOptions): Decisions {
  const { accept, answer, conflict } = options;
  return defined({
    accept,
    answers: answer && Object.fromEntries(answer),
    conflict: conflict?.all,
    conflicts: { ...conflict?.byPath },
  });
}

export function toUndoChoices(options: UndoOptions, decided = undoDecisions(options)): UndoChoices {
  const { accept, answers, conflict, conflicts = {} } = decided;
  const pathsWith = (policy: string) => {
    const paths = Object.keys(conflicts).filter((path) => conflicts[path] === policy);
    return paths.length === 0 ? undefined : paths;
  };
  return defined({
    only: options.only,
    except: options.except,
    isExact: options.isExact,
    overwrite: conflict === 'replace' ? ('all' as const) : pathsWith('replace'),
    keep: pathsWith('skip'),
    accept,
    answers,
  });
}

/** Returns the options for a first plan, which shows what each path stands for. */
export function withUsualSpellings(options: UndoOptions): UndoOptions {
  const { only, except, conflict } = options;
  const policies = Object.entries(conflict?.byPath ?? {});
  const byPath = Object.fromEntries(policies.map(([path, to]) => [usualSpelling(path), to]));
  return {
    ...options,
    ...defined({ only: only?.map(usualSpelling), except: except?.map(usualSpelling) }),
    conflict: { ...conflict, byPath },
  };
}

/**
 * Returns the options with the plan's own paths. A path that matches nothing is probably mistyped, and the user would
 * believe that it took effect.
 *
 * @throws `cli.unknownItem`
 */
export async function withKnownPaths(
  options: UndoOptions,
  { changes, to }: UndoPlan,
): Promise<UndoOptions> {
  const { only, except, conflict } = withUsualSpellings(options);
  const policies = Object.entries(conflict?.byPath ?? {});
  const named = [only, except, policies.map(([path]) => path)].flatMap((paths) => paths ?? []);
  const all = changes.map(({ path }) => path);
  const spellings = new Set(named.flatMap((path) => [path, otherSpelling(path)]));
  const known = new Set(
    all.flatMap((path) => selectorsOf(path).filter((selector) => spellings.has(selector))),
  );
  // An object or folder stays as it is, because the command that undoes an undo tells `kv/a` from `kv/a/`.
  const inTree = (path: string) => [path, otherSpelling(path)].find((one) => known.has(one));
  const membersOf = (path: string) => changesAt(path, changes).map(({ id }) => id);
  const pathsAt = (path: string) => [inTree(path) ?? membersOf(path)].flat();
  const unknown = named.find((path) => pathsAt(path).length === 0);
  if (unknown !== undefined) {
    const error = cliErrors.unknownItem({
      message: `No object at "${unknown}" differs between ${to.live ? 'the backup and the cluster' : 'the two backups'}.`,
      next: 'Remove the option and add --dry-run: the plan lists the path of each change.',
    });
    throw await withSimilarPath(error, unknown, all);
  }
  const leftOut = except?.flatMap(pathsAt);
  const isWanted = chooser({ except: leftOut });
  const parts = changes.filter(({ partOf }) => partOf !== undefined);
  const chosen = only?.flatMap((path) => {
    const folder = path.replace(/\/?$/, '/');
    const elsewhere = changesAt(path, parts)
      .map(({ id }) => id)
      .filter((id) => !`${id}/`.startsWith(folder) && isWanted(id));
    return [inTree(path) ?? [], elsewhere].flat();
  });
  // The decision for an object or folder overrides that for its stack.
  const byPath = Object.fromEntries(
    policies
      .toSorted(([a], [b]) => Number(inTree(a) !== undefined) - Number(inTree(b) !== undefined))
      .flatMap(([path, policy]) => pathsAt(path).map((one) => [one, policy] as const)),
  );
  return {
    ...options,
    ...defined({ only: chosen, except: leftOut }),
    conflict: { ...conflict, byPath },
  };
}
