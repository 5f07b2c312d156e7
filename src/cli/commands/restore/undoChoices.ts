import { selectorsOf } from '../../../core/operations/undo/selection';
import type { UndoChoices, UndoPlan } from '../../../core/plan';
import { defined } from '../../../core/util/defined';
import { cliErrors } from '../../cliErrors';
import { withSimilarPath } from '../../lookup/missingPath';
import type { Decisions } from '../../terminal/blockedPlan';
import { otherSpelling } from '../../options/paths';
import type { ChoiceOptions } from '../../options/restoreChoices';

/** The options of `undo` that choose what is written. */
export interface UndoOptions extends Pick<ChoiceOptions, 'accept' | 'answer' | 'conflict'> {
  only?: string[];
  except?: string[];
  overwrite?: string[];
  overwriteAll?: boolean;
}

export function undoDecisions(options: UndoOptions): Decisions {
  const { accept, answer, conflict, overwrite = [], overwriteAll } = options;
  const overwritten = Object.fromEntries(overwrite.map((path) => [path, 'replace' as const]));
  return defined({
    accept,
    answers: answer && Object.fromEntries(answer),
    conflict: conflict?.all ?? (overwriteAll ? ('replace' as const) : undefined),
    conflicts: { ...overwritten, ...conflict?.byPath },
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
    overwrite: conflict === 'replace' ? ('all' as const) : pathsWith('replace'),
    keep: pathsWith('skip'),
    accept,
    answers,
  });
}

/**
 * Returns the options with each path spelled as in the plan. A path that matches nothing is probably mistyped, and the
 * user would believe that it took effect.
 *
 * @throws `cli.unknownItem`
 */
export async function withKnownPaths(
  options: UndoOptions,
  { changes, to }: UndoPlan,
): Promise<UndoOptions> {
  const all = changes.map(({ path }) => path);
  const known = new Set(all.flatMap(selectorsOf));
  const spelled = (path: string) => (known.has(path) ? path : otherSpelling(path));
  const { only, except, overwrite, conflict } = options;
  const policies = Object.entries(conflict?.byPath ?? {});
  const unknown = [only, except, overwrite, policies.map(([path]) => path)]
    .flatMap((paths) => paths ?? [])
    .find((path) => !known.has(spelled(path)));
  if (unknown !== undefined) {
    const error = cliErrors.unknownItem({
      message: `No object at "${unknown}" differs between ${to.live ? 'the backup and the cluster' : 'the two backups'}.`,
      next: 'Remove the option and add --dry-run: the plan lists the path of each change.',
    });
    throw await withSimilarPath(error, unknown, all);
  }
  const byPath = Object.fromEntries(policies.map(([path, policy]) => [spelled(path), policy]));
  return {
    ...options,
    ...defined({ only: only?.map(spelled), except: except?.map(spelled) }),
    overwrite: (overwrite ?? []).map(spelled),
    conflict: { ...conflict, byPath },
  };
}
