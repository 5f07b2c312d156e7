import { Argument, type Command, type Option } from 'commander';
import { newerFirst } from '../../../core/backups/backup';
import { listBackupFolders } from '../../lookup/allBackups';
import type { Cli, WithCli } from '../../cli';
import { loadConfiguration } from '../../configuration';

/** Only the newest backups are offered. */
const MAX_BACKUPS = 50;

/**
 * Each script calls the hidden command `complete` with the words typed so far. If it prints nothing, the shell
 * completes file names.
 */
const SCRIPTS = {
  bash: `_cluster_backup() {
  local IFS=$'\\n'
  COMPREPLY=($(cluster-backup complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _cluster_backup cluster-backup
`,
  // Works both as a file in fpath, which runs as the function at the first Tab, and sourced after compinit.
  zsh: `#compdef cluster-backup
_cluster_backup() {
  local -a found
  found=("\${(@f)$(cluster-backup complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found" ]]; then compadd -- $found; else _files; fi
}
if [[ "$funcstack[1]" == _cluster-backup ]]; then
  _cluster_backup "$@"
else
  compdef _cluster_backup cluster-backup
fi
`,
  fish: `function __cluster_backup_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l found (cluster-backup complete -- $words[2..] "$current" 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\\n' $found
  else
    __fish_complete_path "$current"
  end
end
complete -c cluster-backup -f -a '(__cluster_backup_complete)'
`,
} as const;

export function completionCommand(program: Command, withCli: WithCli): void {
  program
    .command('completion')
    .description('print a shell script that completes commands, options, clusters and backups')
    .addArgument(new Argument('<shell>').choices(Object.keys(SCRIPTS)))
    .action(
      withCli<object>((cli, [shell]) => {
        cli.out.raw(SCRIPTS[shell as keyof typeof SCRIPTS]);
        return Promise.resolve();
      }),
    );
}

/** Adds the hidden command that the scripts call. */
export function completeCommand(program: Command, withCli: WithCli): void {
  const complete = program.command('complete', { hidden: true });
  complete.argument('[words...]').action(
    withCli<object>(async (cli, [words]) => {
      const typed = withoutEqualsSigns((words ?? []) as unknown as string[]);
      const found = await findCompletions(program, withTypedConfig(cli, typed), typed);
      cli.out.raw(found.map((one) => `${one}\n`).join(''));
    }),
  );
}

/** Removes the `=` word: Bash splits `--config=FILE` into three words. */
function withoutEqualsSigns(words: readonly string[]): string[] {
  const isEqualsSign = (at: number) =>
    words[at] === '=' && words[at - 1]?.startsWith('--') === true;
  return words.flatMap((word, at) =>
    !isEqualsSign(at) ? word : at === words.length - 1 ? '' : [],
  );
}

/** Returns a `Cli` that uses the `--config` of the typed line, so that its clusters and backups are offered. */
function withTypedConfig(cli: Cli, words: readonly string[]): Cli {
  const completeWords = words.slice(0, -1);
  const at = completeWords.lastIndexOf('--config');
  const configPath =
    at < 0
      ? completeWords.findLast((one) => one.startsWith('--config='))?.slice(9)
      : completeWords[at + 1];
  if (configPath === undefined) return cli;
  const { services, terminal } = cli;
  // The shell has not yet expanded or unquoted the word.
  const file = configPath
    .replace(/^~(?=\/)/, terminal.env.HOME ?? '~')
    .replace(/\\(.)|["']/g, '$1');
  return { ...cli, configuration: () => loadConfiguration(services, terminal, file, cli.out.log) };
}

/** Returns the completions for the last word. */
async function findCompletions(
  program: Command,
  cli: Cli,
  words: readonly string[],
): Promise<readonly string[]> {
  const prefix = words.at(-1) ?? '';
  const hasPrefix = (text: string) => text.startsWith(prefix);
  let command = program;
  let argumentIndex = 0;
  /** The option whose value comes next. */
  let pendingOption: Option | undefined;
  for (const word of words.slice(0, -1)) {
    const isValue = pendingOption !== undefined;
    pendingOption = isValue
      ? undefined
      : optionsOf(command, program).find((one) => takesNextWord(one, word));
    if (isValue || word.startsWith('-')) continue;
    const next = command.commands.find((one) => one.name() === word);
    if (next === undefined) argumentIndex++;
    else [command, argumentIndex] = [next, 0];
  }
  if (pendingOption !== undefined) {
    if (['--to', '--cluster'].includes(pendingOption.long ?? ''))
      return (await clusterNames(cli)).filter(hasPrefix);
    // It also takes PATH=POLICY, so it declares no choices.
    if (pendingOption.long === '--conflict') {
      const forTables = command.name() === 'restore' ? ['add'] : [];
      return ['skip', 'replace', ...forTables].filter(hasPrefix);
    }
    return (pendingOption.argChoices ?? []).filter(hasPrefix);
  }
  if (prefix.startsWith('-')) {
    return optionsOf(command, program)
      .flatMap(({ long, hidden }) => (hidden ? [] : (long ?? [])))
      .filter(hasPrefix);
  }
  const names = program
    .createHelp()
    .visibleCommands(command)
    .map((one) => one.name())
    .filter((name) => name !== 'help');
  if (names.length > 0) return names.filter(hasPrefix);
  const last = command.registeredArguments.at(-1);
  const argument =
    command.registeredArguments[argumentIndex] ?? (last?.variadic === true ? last : undefined);
  if (argument?.argChoices !== undefined) return argument.argChoices.filter(hasPrefix);
  if (argument?.name() === 'cluster') return (await clusterNames(cli)).filter(hasPrefix);
  if (!['backup', 'source', 'before', 'after'].includes(argument?.name() ?? '')) return [];
  const lists = await listBackupFolders(cli, { skipImport: true });
  const ids = lists
    .flatMap(({ backups }) => backups)
    .sort(newerFirst)
    .map(({ id }) => id);
  return [
    ...(await clusterNames(cli)).filter(hasPrefix),
    ...ids.filter(hasPrefix).slice(0, MAX_BACKUPS),
  ];
}

const optionsOf = (command: Command, program: Command) => [...command.options, ...program.options];

/** Whether the word is this option, with its value as the next word. */
const takesNextWord = (option: Option, word: string) =>
  option.required && [option.short, option.long].includes(word);

async function clusterNames(cli: Cli): Promise<string[]> {
  const { clusters } = await cli.configuration();
  return clusters.map(({ name }) => name);
}
