import type { Command, Help } from 'commander';
import { EXIT, EXIT_MEANINGS } from '../../../src/cli/cliErrors';
import { EXAMPLES, createProgram } from '../../../src/cli/program';
import { contents, prose, sentence } from './markdown';

/** Every command of the command line with its arguments and options, as `--help` has them. */
export async function commandsPage(): Promise<string> {
  const program = await createProgram({
    cli: () => {
      throw new Error('Nothing is run.');
    },
    writeOut: () => undefined,
    writeErr: () => undefined,
  });
  const help = program.createHelp();
  const names = help.visibleCommands(program).map((one) => one.name());
  const exitCodes = (Object.keys(EXIT) as (keyof typeof EXIT)[]).map(
    (name) => `| ${EXIT[name]} | ${EXIT_MEANINGS[name]} |`,
  );
  return `# Commands

What \`cluster-backup COMMAND --help --verbose\` prints, on one page. For examples, see [the command line](../cli.md).

${contents(names)}

## Options of every command

${options(program, help)}

${sections(program, help, 'cluster-backup').join('\n\n')}

## Exit codes

| Code | Meaning |
| --- | --- |
${exitCodes.join('\n')}

\`agent --once\` exits with 1 while due work fails, a backup is damaged or missing, a notification is not delivered, or there is no cluster. It exits with 4 if the last scheduled backup is incomplete or overdue, or the verdict got worse.
`;
}

function sections(parent: Command, help: Help, path: string): string[] {
  return help.visibleCommands(parent).flatMap((command) => {
    const name = command.name();
    const whole = `${path} ${name}`;
    const title = whole.replace('cluster-backup ', '');
    const examples = (EXAMPLES[title] ?? []).map((line) => `    cluster-backup ${line}`);
    const parts = [
      `## ${title}`,
      prose(sentence(command.description())),
      `    ${whole} ${command.usage()}`.trimEnd(),
      [terms(command), options(command, help)].filter((text) => text !== '').join('\n'),
      ...(examples.length === 0 ? [] : [`For example:\n\n${examples.join('\n')}`]),
    ];
    return [parts.filter((part) => part !== '').join('\n\n'), ...sections(command, help, whole)];
  });
}

function terms(command: Command): string {
  return command.registeredArguments
    .map((argument) => {
      const choices = argument.argChoices?.map((choice) => `\`${choice}\``).join(', ');
      const text = [argument.description, choices].filter(Boolean).join(': ');
      return `- \`${argument.name()}\`: ${prose(text)}`;
    })
    .join('\n');
}

function options(command: Command, help: Help): string {
  return command.options
    .filter(({ hidden }) => !hidden)
    .map((option) => {
      const needed = option.mandatory ? ' (needed)' : '';
      return `- \`${help.optionTerm(option)}\`${needed}: ${prose(help.optionDescription(option))}`;
    })
    .join('\n');
}
