import { coreErrors } from '../../core/errors';
import { printable } from '../../text/escape';
import type { Cli } from '../cli';
import { promptLine } from './prompt';
import { wrapProse } from './wrapProse';
import type { Choice } from '../../flows/dialog';
import { columnWidth, wrapText } from '../../text/layout';

/** Prints a part of a question, also with --quiet. */
export function show({ out, terminal }: Cli, text: string): void {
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

/**
 * What an answer other than yes or no means. Without `otherInputMeans`, the question is repeated after a typo, and the
 * end of the input cancels.
 */
type AnswerRules =
  | { enterMeans: 'yes' | 'no'; otherInputMeans?: never }
  | { enterMeans: 'no'; otherInputMeans: 'no' };

/** For a question that accepts a risk or deletes something. */
export const ONLY_YES_AGREES: AnswerRules = { enterMeans: 'no', otherInputMeans: 'no' };

const YES = /^y(es)?$/i;
const NO = /^no?$/i;

/** @throws `core.cancelled` */
export async function askYesOrNo(cli: Cli, question: string, rules: AnswerRules): Promise<boolean> {
  if (rules.otherInputMeans === 'no') {
    const options = { hidden: false, signal: cli.context.signal };
    const typed = await promptLine(cli.terminal, `${question} [y/N]: `, options);
    return YES.test(typed?.trim() ?? '');
  }
  const problemOf = (text: string) =>
    YES.test(text) || NO.test(text) ? undefined : 'Enter yes or no.';
  const answer = await askText(cli, question, rules.enterMeans, problemOf);
  return YES.test(answer);
}

/**
 * Shows a numbered list. The answer is a number or a label.
 *
 * @param proposed a label, or false for none; the default is the first
 */
export async function askChoice<T extends Choice>(
  cli: Cli,
  question: string,
  items: readonly T[],
  proposed?: string | false,
  { isTable = false } = {},
): Promise<T> {
  if (isTable) showTable(cli, items);
  else showChoices(cli, items);
  const position = items.findIndex(({ label }) => label === proposed) + 1 || 1;
  const number = proposed === false ? '' : String(position);
  for (;;) {
    const answer = await askText(cli, question, number, () => undefined);
    const chosen =
      items[Number(answer) - 1] ??
      items.find(({ label }) => label.toLowerCase() === answer.toLowerCase());
    if (chosen !== undefined) return chosen;
    show(cli, `Enter a number from 1 to ${items.length}.`);
  }
}

/** Like `askChoice`, for any number of items. */
export async function askChoices<T extends Choice>(
  cli: Cli,
  question: string,
  items: readonly T[],
): Promise<T[]> {
  showChoices(cli, items);
  const itemsIn = (text: string) =>
    (text.match(/[^\s,]+/g) ?? []).map((word) => items[Number(word) - 1]);
  const answer = await askText(cli, `${question} (numbers, separated by commas)`, '', (text) =>
    itemsIn(text).includes(undefined) ? `Enter numbers from 1 to ${items.length}.` : undefined,
  );
  return items.filter((item) => itemsIn(answer).includes(item));
}

function showChoices(cli: Cli, items: readonly Choice[]): void {
  for (const [at, { label, description, detail }] of items.entries()) {
    show(cli, `  ${at + 1}  ${label}${description ? ` (${description})` : ''}`);
    if (detail) show(cli, `     ${detail}`);
  }
}

/** Shows the descriptions in a column, with the details below them. */
function showTable({ out, terminal }: Cli, items: readonly Choice[]): void {
  out.clearProgress();
  const labels = items.flatMap(({ label, description }) => (description ? label : []));
  const labelWidth = columnWidth(labels);
  const width = terminal.hasWidth === true ? terminal.columns() : Infinity;
  for (const [at, { label, description = '', detail = '' }] of items.entries()) {
    const start = `${String(at + 1).padStart(3)}  ${label.padEnd(labelWidth)}  `;
    const lines = wrapText(`${description}\n${detail}`, { width }, start);
    terminal.stderr.write(`${lines.join('\n')}\n`);
  }
}
