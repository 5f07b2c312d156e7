import { lostNodeConflicts } from '../../sheets/lostNodeConflicts';
import { writtenId } from '../../sheets/planAnswer';
import { planNotices } from '../../sheets/planLines';
import { capitalised, counted, truncatedListText } from '../../text/figures';
import type { Cli } from '../cli';
import {
  acceptableChanges,
  type DecidablePlan,
  type Decisions,
  openConflicts,
} from './blockedPlan';
import { askForFolders } from './folderQuestions';
import { askPlanQuestions } from './planQuestions';
import { discardTypedInput } from './prompt';
import { askChoice, askYesOrNo, ONLY_YES_AGREES, show } from './questions';
import { tableWays } from './tableConflicts';

const MATCHING_DATA_NOTE =
  'If a program must stop for that, its other volumes and folders are replaced too.';

/**
 * Asks a plan's questions, and whether to accept its blockers and to replace its conflicts. Plans again after each
 * answer. "No" leaves the plan as it would be in a script.
 */
export async function askPlanDecisions<P extends DecidablePlan>(
  cli: Cli,
  initialPlan: P,
  initial: Decisions,
  replan: (decided: Decisions) => Promise<P>,
): Promise<P> {
  const moved = await askForFolders(cli, initialPlan, initial.answers ?? {}, (answers) =>
    replan({ ...initial, answers }),
  );
  let { plan } = moved;
  let decided = plan === initialPlan ? initial : { ...initial, answers: moved.answers };
  const declined = new Set<string>();
  while (cli.interactive) {
    const answered = await askPlanQuestions(cli, plan, decided.answers ?? {}, (answers) =>
      replan({ ...decided, answers }),
    );
    if (answered.plan !== plan) decided = { ...decided, answers: answered.answers };
    ({ plan } = answered);
    const more = await askNextDecision(cli, plan, decided, declined);
    if (more === undefined) break;
    decided = { ...decided, ...more };
    plan = await replan(decided);
  }
  return plan;
}

/** @param declined the codes of the problems that the user did not accept; they are not asked again */
async function askNextDecision(
  cli: Cli,
  plan: DecidablePlan,
  decided: Decisions,
  declined: Set<string>,
): Promise<Decisions | undefined> {
  const { accept = [] } = decided;
  const blockers = plan.items.filter(({ severity }) => severity === 'blocker');
  // No decision helps while another blocker stays.
  if (blockers.some(({ acceptable, code }) => !acceptable || accept.includes(code)))
    return undefined;
  const [blocker] = blockers;
  if (blocker !== undefined) {
    const notices = planNotices(blockers.filter(({ code }) => code === blocker.code));
    const isAccepted = await agreesAfterReading(
      cli,
      cli.out.sheetText({ notices }),
      'Continue anyway?',
    );
    return isAccepted ? { accept: [...accept, blocker.code] } : undefined;
  }
  const problems = acceptableChanges(plan, decided);
  for (const { code } of problems) {
    if (declined.has(code)) continue;
    const lines = problems
      .filter((one) => one.code === code)
      .map(({ id, reason = code }) => `${id}: ${reason}`);
    if (await agreesAfterReading(cli, lines.join('\n'), 'Continue anyway?'))
      return { accept: [...accept, code] };
    declined.add(code);
  }
  const ids = openConflicts(plan, decided);
  if (ids.length === 0) return undefined;
  if (plan.conflictPolicies?.includes('add')) return askAboutTables(cli, plan, ids);
  const lost = lostNodeConflicts(plan.changes, decided);
  const text = `The cluster has another version of ${counted(ids.length, 'object')}: ${truncatedListText(lost?.paths ?? ids, 10)}.`;
  const question = `Replace what differs${lost ? ` on ${lost.nodes}` : ''}? You see the plan first.`;
  const note = !lost && hasMatchingData(plan) ? `\n${MATCHING_DATA_NOTE}` : '';
  if (!(await agreesAfterReading(cli, text + note, question))) return undefined;
  return lost ? { conflicts: lost.conflicts } : { conflict: 'replace' };
}

/** The policy `replace` can overwrite such data although it is no conflict. Policies for single conflicts can't. */
function hasMatchingData({ changes = [] }: DecidablePlan): boolean {
  return changes.some(
    ({ kind, chosen, action }) =>
      chosen && action === 'leave' && (kind === 'volume' || kind === 'folder'),
  );
}

/** Prints `text` even with --quiet, and ignores what the user typed before they could read it. */
async function agreesAfterReading(cli: Cli, text: string, question: string): Promise<boolean> {
  cli.out.announce(`\n${text.trimEnd()}`);
  await discardTypedInput(cli.terminal);
  return askYesOrNo(cli, question, ONLY_YES_AGREES);
}

async function askAboutTables(cli: Cli, { changes = [] }: DecidablePlan, ids: readonly string[]) {
  const open = changes.filter(({ id }) => ids.includes(id));
  for (const change of open) show(cli, `${writtenId(change)}: ${change.reason ?? ''}`);
  const ways = [{ policy: undefined, label: 'change nothing' }, ...tableWays(open)];
  await discardTypedInput(cli.terminal);
  const { policy } = await askChoice(
    cli,
    'Select what to do. You see the plan first',
    ways.map((way) => ({ ...way, label: capitalised(way.label) })),
  );
  return policy && { conflict: policy };
}
