import { adviceOf } from '../../core/advice';
import { applicableEntries } from '../../core/model/sheet';
import { expandHome } from '../../core/util/home';
import { cancel, type InputQuestion, type Question, type SetupDialog } from '../../flows/dialog';
import type { Cli } from '../cli';
import { promptLine } from './prompt';
import { askChoice, askChoices, askText, askYesOrNo, show } from './questions';
import { absolutePath } from './terminal';

export function terminalDialog(cli: Cli, canAsk = cli.interactive): SetupDialog {
  const { out } = cli;
  return {
    canAsk,
    pick: async (question) =>
      question.given ??
      askChoice(
        cli,
        introduce(cli, question),
        question.choices,
        question.hasNoDefault ? false : question.proposed,
        question,
      ),
    pickMany: (question) => askChoices(cli, introduce(cli, question), question.choices),
    input: async (question) => question.given ?? askInput(cli, question),
    async confirm({ given, prompt, inline = prompt, summary = [], mustRead, proposed }) {
      if (given !== undefined) return given;
      for (const text of [...summary, ...applicableEntries(mustRead)]) out.announce(text);
      return askYesOrNo(cli, inline, { enterMeans: proposed ?? 'yes' });
    },
    either: async ({ given, prompt, inline = prompt, proposed }) =>
      given ?? askYesOrNo(cli, inline, { enterMeans: proposed }),
    async afterFailure(_title, error, ways) {
      out.error(error);
      const choices = ways.map((label) => ({ label }));
      return (await askChoice(cli, 'Select how to continue', choices)).label;
    },
    note(text, tone) {
      if (tone === 'warning') out.alert(text);
      else if (tone === 'important') out.announce(text);
      else out.note(text);
    },
    nextStep: (step) => out.adviceText(adviceOf(step)),
    busy: (_title, work) => work(cli.context),
    wait: (_title, work) => work(cli.context.signal),
    skippable: (part) => part(),
  };
}

/** Prints a question up to its last line, and returns that line, on which the answer is typed. */
function introduce(cli: Cli, { prompt, title, inline }: Question<unknown>): string {
  const lines = inline?.split('\n') ?? applicableEntries([prompt, title]);
  for (const line of lines.slice(0, -1)) show(cli, line);
  return lines.at(-1) ?? prompt;
}

async function askInput(cli: Cli, question: InputQuestion): Promise<string> {
  const { kind, proposed = '', problemOf, unanswered } = question;
  if (!cli.interactive && unanswered !== undefined) throw unanswered;
  const line = introduce(cli, question);
  if (kind === 'secret') return askSecret(cli, line, question);
  const answer = await askText(cli, line, proposed, (typed) =>
    kind === 'file' && typed === '' ? 'Enter the path of the file.' : problemOf?.(typed),
  );
  const isPath = kind !== undefined && answer !== '';
  return isPath ? absolutePath(cli.terminal, expandHome(answer)) : answer;
}

async function askSecret(cli: Cli, line: string, { problemOf, unanswered }: InputQuestion) {
  cli.out.clearProgress();
  for (;;) {
    const options = { hidden: true, signal: cli.context.signal };
    const typed = await promptLine(cli.terminal, `${line}: `, options);
    if (!typed && unanswered !== undefined) throw unanswered;
    if (typed === undefined) cancel();
    const problem = problemOf?.(typed);
    // Masking a refused input, such as "a", would garble all later output.
    if (problem === undefined && typed !== '') cli.out.maskSecret(typed);
    if (problem === undefined) return typed;
    show(cli, problem);
  }
}
