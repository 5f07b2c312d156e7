import type { Command, CommanderError } from 'commander';
import { closestName, didYouMean } from '../text/closestName';
import { cliErrors } from './cliErrors';
import { COMMAND_GROUPS, MANAGE_GROUPS } from './commandGroups';
import { fullName } from './commandNames';

/** The words that people know from other tools, by the command that does this. */
const TRIED_WORDS: Readonly<Record<string, string>> = {
  backup: 'create snapshot save',
  status: 'health',
  'status --deep': 'doctor',
  diff: 'compare',
  restore: 'rollback',
  undo: 'revert',
  verify: 'check validate',
  'verify --restore': 'test drill rehearse',
  list: 'snapshots backups',
  show: 'info describe inspect',
  cat: 'get',
  find: 'search grep',
  history: 'log',
  init: 'config configure setup add',
  agent: 'daemon',
  'agent start': 'schedule',
  prune: 'forget',
  repair: 'fix recover resume',
  'manage delete': 'rm',
  'manage activities': 'logs',
  'manage passphrase': 'encrypt',
  '--version': 'version',
};

/** The same for options. They are suggested if the command has them. */
const TRIED_OPTIONS: Readonly<Record<string, string>> = {
  '-y': '--yes',
  '--namespace': '--only',
  '--key': '--only',
  '--path': '--only',
  '--include': '--only',
  '--exclude': '--except',
  '--target': '--to',
  '--cluster': '--to',
  '--time': '--at',
  '--tag': '--label',
};

/** Turns an error of the parser into ours, with a suggestion for a mistyped word. */
export function usageError(error: CommanderError, program: Command) {
  const command = parsedCommand(program);
  const name = command === program ? '' : `${fullName(command)} `;
  const seeHelp = `Run "cluster-backup ${name}--help".`;
  const [, text = '', similar] =
    /^(?:error: )?(.*?)(?:\s*\(Did you mean (?:one of )?([^,?]+).*)?$/s.exec(error.message) ?? [];
  const usage = (message: string, meant?: string) =>
    cliErrors.usage({ message, next: didYouMean(meant) + seeHelp });
  const word = command.args.find((one) => one !== 'help');
  const isCommandExpected = ['commander.unknownCommand', 'commander.help'].includes(error.code);
  // `agent` also runs without a subcommand, and other tools have "backup create".
  const mayBeCommand =
    error.code === 'commander.excessArguments' &&
    (command.commands.length > 0 || name === 'backup ');
  if (word !== undefined && (isCommandExpected || mayBeCommand)) {
    const meant = meantCommand(command, word) ?? (similar && name + similar);
    if (isCommandExpected || meant !== undefined)
      return usage(`Unknown command '${name}${word}'.`, meant && `cluster-backup ${meant}`);
  }
  if (error.code === 'commander.help') {
    const forNewUsers =
      'Choose a command from the list. To add a cluster, run "cluster-backup init".';
    return cliErrors.usage({
      message: 'No command was given.',
      next: command === program ? forNewUsers : seeHelp,
    });
  }
  const flag = /^unknown option '([^'=]+)/.exec(text)?.[1] ?? '';
  const tried = command.options.find(({ long }) => long === TRIED_OPTIONS[flag])?.long;
  return usage(toSentence(text), tried ?? similar);
}

/** Returns the innermost command that the parser has reached. */
function parsedCommand(parent: Command): Command {
  const command = parent.commands.find((one) => one.name() === parent.args[0]);
  return command === undefined ? parent : parsedCommand(command);
}

/** Returns the listed form of the command that a word stands for. */
function meantCommand(parent: Command, word: string): string | undefined {
  const namesIn = (groups: typeof COMMAND_GROUPS) => Object.values(groups).flatMap(Object.keys);
  const own = parent.createHelp().visibleCommands(parent);
  const forms = new Map(own.map((one) => [one.name(), fullName(one)]));
  const add = (name: string, form: string) => forms.set(name, forms.get(name) ?? form);
  if (parent.parent === null || ['manage', 'backup'].includes(parent.name())) {
    for (const name of namesIn(COMMAND_GROUPS)) add(name, name);
    for (const name of namesIn(MANAGE_GROUPS)) add(name, `manage ${name}`);
    for (const [form, words] of Object.entries(TRIED_WORDS))
      for (const name of words.split(' ')) add(name, form);
  }
  const names = [...forms.keys()];
  const name =
    names.find((one) => one === word) ??
    names.find((one) => word.length > 2 && one.startsWith(word)) ??
    closestName(word, names);
  return forms.get(name ?? '');
}

function toSentence(text: string): string {
  const flat = text.replace(/\s*\n\s*/g, ' ').trim();
  const upper = flat.charAt(0).toUpperCase() + flat.slice(1);
  return /[.?!)]$/.test(upper) ? upper : `${upper}.`;
}
