import { resolve } from 'node:path';
import { coreErrors } from '../../core/errors';
import type { SetupQuestion } from '../../core/ports';
import { printable } from '../../text/escape';
import type { Cli } from '../cli';
import { promptLine } from './prompt';
import { wrapProse } from './textLayout';

export type Fields = Readonly<Record<string, unknown>>;

/** Stands for the reference to a secret until the cluster has a name. */
export const SECRET_PLACEHOLDER = Symbol('secret');

/** Prints a part of a question, also with --quiet. */
function show({ out, terminal }: Cli, text: string): void {
  out.clearProgress();
  terminal.stderr.write(`${wrapProse(printable(text), terminal)}\n`);
}

/**
 * Asks until the answer has no problem. Enter accepts the proposed answer.
 *
 * @throws `core.cancelled`, also at the end of the input
 */
export async function askText(
  cli: Cli,
  question: string,
  proposed: string,
  problemOf: (answer: string) => string | undefined,
): Promise<string> {
  cli.out.clearProgress();
  for (;;) {
    const prompt = `${question}${proposed === '' ? '' : ` [${proposed}]`}: `;
    const options = { hidden: false, signal: cli.context.signal };
    const typed = await promptLine(cli.terminal, prompt, options);
    if (typed === undefined) throw coreErrors.cancelled({ message: 'Cancelled.' });
    const answer = typed.trim() || proposed;
    const problem = problemOf(answer);
    if (problem === undefined) return answer;
    show(cli, problem);
  }
}

export async function askYesOrNo(
  cli: Cli,
  question: string,
  proposed: 'yes' | 'no' = 'yes',
): Promise<boolean> {
  const answer = await askText(cli, question, proposed, (text) =>
    /^(y|yes|n|no)$/i.test(text) ? undefined : 'Enter yes or no.',
  );
  return /^y/i.test(answer);
}

/** Shows a numbered list, and proposes its first item. */
export async function askChoice<T extends { label: string }>(
  cli: Cli,
  question: string,
  items: readonly T[],
): Promise<T> {
  show(cli, items.map(({ label }, at) => `  ${at + 1}  ${label}`).join('\n'));
  for (;;) {
    const chosen = items[Number(await askText(cli, question, '1', () => undefined)) - 1];
    if (chosen !== undefined) return chosen;
    show(cli, `Enter a number from 1 to ${items.length}.`);
  }
}

/** Asks the questions of a cluster type, and returns the answered fields. Secrets are asked for later. */
export async function askSetupQuestions(
  cli: Cli,
  questions: readonly SetupQuestion[],
  proposed: Fields,
  answered: Fields = {},
): Promise<Fields> {
  let fields = answered;
  for (const question of questions) {
    if (question.kind !== 'choice') {
      const value = await askField(cli, question, proposed[question.field]);
      if (value !== undefined) fields = { ...fields, [question.field]: value };
    } else if (question.when?.(fields) !== false) {
      show(cli, question.prompt);
      const { options: all } = question;
      const options = [
        ...all.filter((one) => !one.anonymous),
        ...all.filter((one) => one.anonymous),
      ];
      const { set, ask = [] } = await askChoice(cli, question.title, options);
      fields = await askSetupQuestions(cli, ask, proposed, { ...fields, ...set });
    }
  }
  return fields;
}

async function askField(
  cli: Cli,
  question: Exclude<SetupQuestion, { kind: 'choice' }>,
  previous: unknown,
): Promise<unknown> {
  if (question.kind === 'secret') return SECRET_PLACEHOLDER;
  const text = question.kind === 'text' ? question : undefined;
  const isOptional = question.kind === 'list' || text?.optional === true;
  const isMany = question.kind === 'list' && question.many === true;
  const hint = isMany ? ' Enter IDs, separated by commas.' : ' Enter its ID.';
  show(cli, question.prompt + (question.kind === 'list' ? hint : ''));
  const proposed = typeof previous === 'string' ? previous : (text?.value ?? '');
  const answer = await askText(cli, question.title, proposed, (typed) => {
    if (typed !== '') return text?.problem?.(typed);
    return isOptional ? undefined : 'Enter a value.';
  });
  if (answer === '') return undefined;
  if (question.kind === 'file') return resolve(cli.terminal.cwd, answer);
  return isMany ? answer.split(/\s*,\s*/) : answer;
}
