import type { RestoreChoices } from '../../../core/model/model';
import { pathOf } from '../../options/paths';
import { endOfOptions } from '../../terminal/commandLine';

const pairsOf = (entries: Readonly<Record<string, string>> = {}) =>
  Object.entries(entries).map((pair) => pair.join('='));

/**
 * Returns the user's own command with the choices of `PlanLine.instead`.
 *
 * @param present the choices of the plan, with those that the user has given at a prompt
 */
export function otherPlanArguments(
  argv: readonly string[],
  present: RestoreChoices,
  instead: RestoreChoices,
): string[] {
  const choices = { ...present, ...instead };
  const { conflict = 'skip' } = choices;
  const { into, ...answers } = choices.answers ?? {};
  const options = new Map([
    ['--only', choices.only?.map(pathOf)],
    ['--except', choices.except],
    // Without a policy, the next plan asks about a table that differs.
    ['--conflict', [...(conflict === 'skip' ? [] : [conflict]), ...pairsOf(choices.conflicts)]],
    ['--rename', pairsOf(choices.rename)],
    ['--into', into === undefined ? [] : [into]],
    ['--answer', pairsOf(answers)],
  ]);
  const end = endOfOptions(argv);
  const isReplaced = (word: string, at: number) =>
    options.has(word.replace(/=.*/s, '')) || options.has(argv[at - 1] ?? '');
  // Going back has choices of its own, so the other plan is an ordinary restore of the safety backup.
  const kept = argv
    .slice(0, end)
    .filter((word, at) => word !== '--go-back' && !isReplaced(word, at));
  // The user has not seen what further tables would lose.
  const policies = [conflict, ...Object.values(choices.conflicts ?? {})];
  const replacesMore = instead.only !== undefined && policies.includes('replace');
  return [
    ...kept.map((word) => (replacesMore && word === '--yes' ? '--dry-run' : word)),
    ...[...options].flatMap(([flag, values = []]) => values.flatMap((value) => [flag, value])),
    ...argv.slice(end),
  ];
}
