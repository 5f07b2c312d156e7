import { isDeepStrictEqual } from 'node:util';
import type { RestoreChoices } from '../../../core/model/model';
import type { AnyRestorePlan } from '../../../core/model/plan';
import { selectorOfId } from '../../../core/model/restoreChoices';
import { cliErrors } from '../../cliErrors';
import {
  pathOf,
  selectsAny,
  withIds,
  withOtherSpellings,
  withSharesLeftOut,
} from '../../options/paths';
import { firstUnknownPath, unknownItemError } from '../../options/restoreChoices';
import { actionCommand } from '../../terminal/programCall';
import { defined } from '../../../core/util/defined';

/**
 * Plans a restore with paths as the user typed them. Only a plan shows what a path stands for, so it is made again if
 * one needs another spelling.
 *
 * @param explain adds help to the error for a path that is not in the backup
 * @throws `cli.unknownItem`
 */
export async function planWithPaths(
  given: RestoreChoices,
  planWith: (choices: RestoreChoices) => Promise<AnyRestorePlan>,
  explain: (path: string, error: unknown) => Promise<unknown>,
): Promise<{ plan: AnyRestorePlan; choices: RestoreChoices }> {
  let plan = await planWith(given);
  const typed = withSharesLeftOut(given, plan.changes ?? []);
  if (typed !== given) plan = await planWith(typed);
  if (firstUnknownPath(typed, plan) === undefined) return { plan, choices: typed };
  // The cluster type may have found a path under another of its names.
  const { only, except, conflicts }: RestoreChoices = plan.choices ?? {};
  const respelled = withOtherSpellings(
    { ...typed, ...defined({ only, except, conflicts }) },
    plan.changes ?? [],
  );
  if (!isDeepStrictEqual(respelled, typed)) plan = await planWith(respelled);
  const choices = withIds(respelled, plan.changes ?? []);
  const unknown = firstUnknownPath(choices, plan);
  if (unknown === undefined)
    return {
      plan: isDeepStrictEqual(choices, respelled) ? plan : await planWith(choices),
      choices,
    };
  if (choices.rename?.[unknown] && selectsAny(selectorOfId(unknown), plan.changes ?? []))
    throw cliErrors.unknownItem({
      message: `"${unknown}" is a group of objects, which can't be renamed as a whole.`,
      next: 'Rename single objects, such as its volumes, or restore it to another cluster with --to.',
    });
  const asTyped = typed.only?.[choices.only?.map(pathOf).indexOf(unknown) ?? -1];
  const path = asTyped === undefined ? unknown : pathOf(asTyped);
  assertNoImagePath(path, plan);
  const next = `Check the path with "${actionCommand('browse')}"${typed.only && !asTyped ? ', and that --only selects it' : ''}.`;
  throw await explain(path, unknownItemError(path, next));
}

/** A backup may contain an image although no plan lists it, so "does not contain" could be wrong. */
function assertNoImagePath(path: string, { changes = [] }: AnyRestorePlan): void {
  const user = changes.find(({ kind }) => kind === 'service' || kind === 'container');
  if (user === undefined || !path.startsWith('image/')) return;
  throw cliErrors.unknownItem({
    message: `"${path}" is an image, which can't be selected on its own.`,
    next: `Select the ${user.kind} that uses the image. If the backup contains the image, it is loaded where the ${user.kind} needs it.`,
  });
}
