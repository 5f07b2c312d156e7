import { isDeepStrictEqual } from 'node:util';
import { isLiveLoad, isRenamable } from '../../../core/model/changeGuards';
import { isDumpId } from '../../../core/model/dumpId';
import type { RestoreChoices } from '../../../core/model/model';
import type { AnyRestorePlan } from '../../../core/model/plan';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { cliErrors } from '../../cliErrors';
import {
  changesAt,
  pathOf,
  withIds,
  withOtherSpellings,
  withSharesLeftOut,
} from '../../options/paths';
import { firstUnknownPath, unknownItemError } from '../../options/restoreChoices';
import { actionCommand } from '../../terminal/programCall';
import { defined } from '../../../core/util/defined';

const WITHOUT_RENAME =
  'Remove --rename. Restore it under its own name, or to another cluster with --to.';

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
  assertRenamesApply(given, plan);
  const typed = withSharesLeftOut(given, plan.changes ?? []);
  if (typed !== given) plan = await planWith(typed);
  if (unknownPathOf(typed, plan) === undefined) return { plan, choices: typed };
  // The cluster type may have found a path under another of its names.
  const { only, except, conflicts }: RestoreChoices = plan.choices ?? {};
  const respelled = withOtherSpellings(
    { ...typed, ...defined({ only, except, conflicts }) },
    plan.changes ?? [],
  );
  if (!isDeepStrictEqual(respelled, typed)) plan = await planWith(respelled);
  const choices = withIds(respelled, plan.changes ?? []);
  const unknown = unknownPathOf(choices, plan);
  if (unknown === undefined)
    return {
      plan: isDeepStrictEqual(choices, respelled) ? plan : await planWith(choices),
      choices,
    };
  if (choices.rename?.[unknown]) assertNoGroup(unknown, plan);
  assertNoClone(unknown, plan);
  const asTyped = typed.only?.[choices.only?.map(pathOf).indexOf(unknown) ?? -1];
  const path = asTyped === undefined ? unknown : pathOf(asTyped);
  assertNoImagePath(path, plan);
  const next = `Check the path with "${actionCommand('browse')}"${typed.only && !asTyped ? ', and that --only selects it' : ''}.`;
  throw await explain(path, unknownItemError(path, next));
}

/** As `firstUnknownPath`. The plan of a clone has its objects under their new paths. */
function unknownPathOf(choices: RestoreChoices, plan: AnyRestorePlan): string | undefined {
  const cloned = new Set(
    plan.changes?.flatMap(({ cloneOf, groupKind = '' }) =>
      cloneOf ? [cloneOf.id, `${groupKind}/${cloneOf.group}`] : [],
    ),
  );
  const isRenamedFolder = (path: string) => {
    const members = changesAt(`${path}/`, plan.changes ?? []);
    return members.length > 0 && members.every(({ id, target }) => id !== path && target);
  };
  const others = Object.entries(choices.rename ?? {}).filter(
    ([path]) => !cloned.has(path) && !isRenamedFolder(path),
  );
  return firstUnknownPath({ ...choices, rename: Object.fromEntries(others) }, plan);
}

/** The object would be written under its own name, although the user wants to keep the existing one. */
function assertRenamesApply({ rename = {} }: RestoreChoices, { changes = [] }: AnyRestorePlan) {
  const fixed = changes
    .filter((change) => Object.hasOwn(rename, change.id) && isActiveChange(change))
    .find((change) => !isRenamable(change) && change.target === undefined);
  if (fixed === undefined) return;
  throw cliErrors.unknownItem({
    message: `The backup contains "${fixed.id}", but it can't be renamed.`,
    next: WITHOUT_RENAME,
  });
}

function assertNoGroup(path: string, { changes = [] }: AnyRestorePlan): void {
  const members = changesAt(path, changes);
  if (members.length > 0) {
    const shown = members.some(({ id }) => id.startsWith(`${path}/`)) ? `${path}/` : path;
    throw cliErrors.unknownItem({
      message: `The backup contains "${shown}", but it can't be renamed as a whole.`,
      next: members.some(isRenamable)
        ? 'Rename single objects in it, or restore it to another cluster with --to.'
        : WITHOUT_RENAME,
    });
  }
  if (!isDumpId(path) && changes.some(isLiveLoad))
    throw cliErrors.unknownItem({
      message: `"${path}" can't be renamed in a restore of tables or databases.`,
      next: 'To load them into another server, use --into.',
    });
}

/** The plan of a clone lacks the rest of the backup, so "does not contain" could be wrong. */
function assertNoClone(path: string, { changes = [] }: AnyRestorePlan): void {
  const { cloneOf, groupKind } = changes.find((change) => change.cloneOf && change.groupKind) ?? {};
  if (cloneOf === undefined || groupKind === undefined) return;
  throw cliErrors.unknownItem({
    message: `"${path}" is not part of the ${groupKind} ${cloneOf.group}, and a renamed ${groupKind} is restored alone.`,
    next: `Check the path with "${actionCommand('browse')}". Restore other objects separately.`,
  });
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
