import type { PlanLine } from '../../core/model/plan';
import { firstOpenQuestion, type OpenQuestion } from '../../core/backups/backupQuestions';
import type { Cli } from '../cli';
import { planNotices } from '../../sheets/planLines';
import { proposalsOf } from './blockedPlan';
import { promptLine } from './prompt';

type Answers = Readonly<Record<string, string>>;

const SKIP = '-';

/**
 * Prompts for the answers to a plan's blockers, proposals and offers, and plans again after each answer. A
 * skipped question leaves the plan as it would be in a script.
 */
export async function askPlanQuestions<P extends { items: readonly PlanLine[] }>(
  cli: Cli,
  initialPlan: P,
  initialAnswers: Answers,
  replan: (answers: Answers) => Promise<P>,
): Promise<{ plan: P; answers: Answers }> {
  let plan = initialPlan;
  let answers = initialAnswers;
  while (cli.interactive) {
    const asking = plan.items.filter(
      (line) => line.severity === 'blocker' || line.questions?.some(({ offered }) => offered),
    );
    const proposals = plan.items.flatMap((line) =>
      proposalsOf(line).map((question) => ({ line, question })),
    );
    const unanswered =
      firstOpenQuestion(asking, answers) ??
      proposals.find(({ question }) => !(question.answer in answers));
    if (unanswered === undefined) break;
    const text = await askPlanQuestion(cli, unanswered);
    if (text === undefined) break;
    answers = { ...answers, [unanswered.question.answer]: text };
    plan = await replan(answers);
  }
  return { plan, answers };
}

/** Returns undefined if the user skips the question. */
export async function askPlanQuestion(
  cli: Cli,
  { line, question: { title, options = [], value, isDefault } }: OpenQuestion,
): Promise<string | undefined> {
  const optionLines = options.map((option) => `  ${option.value}: ${option.label}\n`).join('');
  const proposed = value ?? options[0]?.value;
  const example = proposed === undefined ? '' : ` (e.g. ${proposed})`;
  cli.out.clearProgress();
  cli.out.note(`\n${cli.out.sheetText({ notices: planNotices([line]) })}${optionLines}`.trimEnd());
  const prompt = isDefault
    ? `${title}, or "${SKIP}" to skip [${value ?? ''}]: `
    : `${title}${example}, or press Enter to skip: `;
  const text = await promptLine(cli.terminal, prompt, {
    hidden: false,
    signal: cli.context.signal,
  });
  const answer = text?.trim();
  if (isDefault && answer === '') return value;
  return answer === SKIP ? undefined : answer || undefined;
}
