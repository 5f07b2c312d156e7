import type { UndoChange } from '../../../core/model/changeTypes';
import type { UndoPlan } from '../../../core/model/plan';
import { assertNotBlocked } from '../../../core/operations/planGuards';
import { changeResultsOf, type UndoResult } from '../../../core/operations/undo/undoResult';
import { resultForms } from '../../../sheets/printedResult';
import { revertCommand, undoResultNotice } from '../../../sheets/undo';
import type { Cli } from '../../cli';
import { withAcceptingCommand, type Decisions } from '../../terminal/blockedPlan';
import { noteHowToRun } from '../../terminal/commandLine';
import { assertNoneChosen } from '../confirmPlan';

/** Ends a dry run, or an undo that is not possible. @throws `core.notRestorable` */
export function endWithPlan(cli: Cli, plan: UndoPlan, decided: Decisions): void {
  withAcceptingCommand(cli.argvWithIds ?? cli.argv, plan, decided, () => {
    assertNotBlocked(plan);
    assertNoneChosen(
      plan,
      plan.possible ? ['cannot'] : ['cannot', 'conflict'],
      'The plan shows the reason for each. Choose objects with --only or --except.',
    );
  });
  if (plan.possible) noteHowToRun(cli, 'undo');
}

export function plannedDocument(plan: UndoPlan): object {
  return { plan: planDocument(plan), undone: false };
}

export function resultDocument(plan: UndoPlan, result: UndoResult, repeated: string[]): object {
  const { error, revert, ...rest } = result;
  const command = revert && {
    revert: { ...revert, command: revertCommand(plan, revert, repeated) },
  };
  return { plan: planDocument(plan), undone: error === undefined, ...rest, ...command };
}

/** @param repeated the options that the command for reverting this undo needs too */
export function printUndoResult(
  { out }: Cli,
  plan: UndoPlan,
  result: UndoResult,
  repeated: string[],
): void {
  out.text('\n');
  const changes = changeResultsOf(result);
  const forms = resultForms(plan, { changes }, undoResultNotice(plan, result, repeated));
  // After a stop, only the list shows which objects were written.
  if (result.error === undefined) out.fitted(forms);
  else out.sheet(forms.complete());
}

/** Returns a plan with its documented members. JSON leaves out those that are undefined. */
function planDocument({ requested, changes, ...plan }: UndoPlan): object {
  return { ...plan, source: undefined, choices: requested, changes: changes.map(changeDocument) };
}

/** The documented values of a change's `code`. A cluster type's own code is printed as `blocker`. */
const UNDO_CODES = ['otherKind', 'notCovered', 'refused'];

function changeDocument(change: UndoChange): object {
  const { code, action } = change;
  const released = { ...change, id: undefined, name: undefined, destructive: undefined };
  if (code === undefined || UNDO_CODES.includes(code)) return released;
  return { ...released, code: action === 'cannot' ? 'refused' : undefined, blocker: code };
}
