import type { PlanLine } from '../core/plan';
import { openQuestion } from '../core/backupQuestions';
import type { Cli } from './cli';
import { planNotices } from '../sheets/planLines';
import { ask } from './prompt';

type Answers = Readonly<Record<string, string>>;

/**
 * Prompts for the answers to a plan's blockers, and plans again after each answer. An empty answer leaves the blocker
 * unresolved, so the plan is refused as it would be in a script.
 */
export async function answerPlan<P extends { items: readonly PlanLine[] }>(
  cli: Cli,
  first: P,
  given: Answers,
  replan: (answers: Answers) => Promise<P>,
): Promise<{ plan: P; answers: Answers }> {
  let plan = first;
  let answers = given;
  while (cli.interactive) {
    const open = openQuestion(
      plan.items.filter(({ severity }) => severity === 'blocker'),
      answers,
    );
    if (open === undefined) break;
    const { title, options = [], value, answer } = open.question;
    const known = options.map((option) => `  ${option.value}: ${option.label}\n`).join('');
    const proposed = value ?? options[0]?.value;
    const example = proposed === undefined ? '' : ` (e.g. ${proposed})`;
    cli.out.clear();
    cli.out.note(`\n${cli.out.sheetText({ notices: planNotices([open.line]) })}${known}`.trimEnd());
    const text = await ask(cli.terminal, `${title}${example}, or press Enter to skip: `, {
      hidden: false,
      signal: cli.context.signal,
    });
    if (!text?.trim()) break;
    answers = { ...answers, [answer]: text.trim() };
    plan = await replan(answers);
  }
  return { plan, answers };
}
