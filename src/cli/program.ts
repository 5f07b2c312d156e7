import { existsSync } from 'node:fs';
import { Command } from 'commander';
import { VERSION } from '../core/version';
import { serverListFile } from '../host/environment/userFolders';
import { type Cli, type GlobalOptions, type WithCli, withConfigWarnings } from './cli';
import { COMMAND_GROUPS, type CommandGroups, MANAGE_GROUPS } from './commandGroups';
import { fullName } from './commandNames';
import { HELP } from './help';
import { addAtOptions, backupArgumentCount } from './options/atOption';
import { COMMANDS_WITH_ADVICE } from './terminal/renderAdvice';

export interface ProgramHooks {
  /** Creates the `Cli` for the actions, once the options are parsed. */
  cli(global: GlobalOptions): Cli;
  writeOut(text: string): void;
  /** Prints the help when no command was given. Errors are thrown instead. */
  writeErr(text: string): void;
}

/**
 * Creates the `cluster-backup` program. It throws `CommanderError` instead of exiting the process.
 *
 * @param argv the only command line that it has to parse; without it, all commands are loaded
 */
export async function createProgram(
  hooks: ProgramHooks,
  argv?: readonly string[],
): Promise<Command> {
  const program = new Command('cluster-backup')
    .description('Back up clusters. Browse, verify and restore the backups.')
    .version(VERSION)
    .option(
      '--config <file>',
      'configuration file (default: $CLUSTER_BACKUP_CONFIG, or the file in your user folder)',
    )
    .option(
      '--server <name>',
      'run the command on this server; with init: add or update ssh://USER@HOST',
    )
    .option('--json', 'print results as one JSON document, errors as JSON lines')
    .option('-q, --quiet', 'print results and errors only')
    .option('-v, --verbose', 'also print the log and error details')
    .configureHelp(HELP)
    .configureOutput({
      writeOut: (text) => hooks.writeOut(text),
      writeErr: (text) => hooks.writeErr(text),
      // `runCli` prints all errors, in the project's own format.
      outputError: () => undefined,
    })
    .exitOverride()
    .showHelpAfterError(false);
  const withCli: WithCli =
    (action) =>
    async (...params) => {
      const command = params.at(-1) as Command;
      const cli = withConfigWarnings(hooks.cli(command.optsWithGlobals()));
      if (COMMANDS_WITH_ADVICE.includes(command.name())) {
        cli.out.repeatInAdvice(command.optsWithGlobals());
      }
      const name = fullName(command);
      const runAction = async (here: Cli) => {
        const args =
          backupArgumentCount(command) > 0
            ? await (await import('./lookup/backupArguments')).argumentsWithIds(here, command)
            : command.processedArgs;
        await action(here, args as string[], command.opts<object>() as never);
      };
      const runHere = async (here: Cli) => {
        // A server has loaded them. The subcommands of `agent` compare them with the shell's.
        if (here.terminal.laptop === undefined && !name.startsWith('agent ')) {
          const { followStoredSecrets, loadStoredSecrets } = await import('./storedSecrets');
          if (name === 'agent') return followStoredSecrets(here, () => runAction(here));
          await loadStoredSecrets(here);
        }
        if (['status', 'agent start'].includes(name))
          await (await import('./misreadPassphrases')).warnOfMisreadPassphrases(here);
        await runAction(here);
      };
      if (!(await mayUseServers(cli, command))) return runHere(cli);
      await (await import('./servers/routeCommand')).routeCommand(cli, command, runHere);
    };
  await addCommands(program, withCli, argv);
  addAtOptions(program);
  for (const command of program.commands.flatMap((one) => [one, ...one.commands])) {
    const lines = EXAMPLES[fullName(command)]?.map((line) => `  cluster-backup ${line}`);
    if (lines !== undefined) command.addHelpText('after', `\nExamples:\n${lines.join('\n')}`);
  }
  return program;
}

/** Without servers, none of their code is loaded. A server passes no command on. */
async function mayUseServers({ terminal, services }: Cli, command: Command): Promise<boolean> {
  if (terminal.laptop !== undefined) return false;
  if (command.optsWithGlobals<GlobalOptions>().server !== undefined) return true;
  return existsSync(serverListFile(await services.folders()));
}

/** Loads the commands that the command line names. The others get only what the help shows: a name and a summary. */
async function addCommands(
  program: Command,
  withCli: WithCli,
  argv?: readonly string[],
): Promise<void> {
  const isNamed = (name: string) => argv?.includes(name) ?? true;
  const addGroups = async (parent: Command, groups: CommandGroups) => {
    for (const [task, commands] of Object.entries(groups)) {
      parent.commandsGroup(`${task}:`).helpCommand(true);
      for (const [name, { summary, load }] of Object.entries(commands)) {
        if (isNamed(name)) (await load())(parent, withCli);
        else parent.command(name);
        const command = parent.commands.find((one) => one.name() === name)?.summary(summary);
        if (name === 'manage' && command !== undefined) await addGroups(command, MANAGE_GROUPS);
      }
    }
  };
  await addGroups(program, COMMAND_GROUPS);
  if (isNamed('complete'))
    (await import('./commands/manage/completion')).completeCommand(program, withCli);
}

/** The examples that are shown below each command's help. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  init: [
    'init',
    'init --server ssh://ops@web1',
    'init prod --encrypt --system consul --set address=https://consul:8501',
    'init prod --encrypt --system swarm --set host=ssh://ops@manager1',
  ],
  status: ['status', 'status prod --verbose', 'status --deep'],
  repair: [
    'repair',
    'repair prod --finish',
    'repair prod --refill --dry-run',
    'repair prod --acknowledge volume/node1/cache',
  ],
  backup: ['backup prod --label before-upgrade', 'backup --all --quiet'],
  list: [
    'list prod --since 7d',
    'list --label before- --limit 5',
    'list prod --at 2026-12-15T14:00',
    'list --copies s3://BUCKET/PREFIX',
  ],
  show: ['show prod', 'show 7f3k2a --contents', 'show ./backup.snap --json'],
  ls: ['ls 7f3k2a kv/config', 'ls prod --live'],
  cat: [
    'cat 7f3k2a kv/config/limits',
    'cat prod kv/config/limits --at 2026-12-15T14:00',
    'cat 7f3k2a kv/config --all > config.txt',
  ],
  find: ['find 7f3k2a postgres://', 'find --all db.internal', 'find --cluster prod --show-secrets'],
  diff: [
    'diff prod',
    'diff 7f3k2a 9k2m4c --only kv/config/',
    'diff prod --at 2026-12-14 --at 2026-12-15T14:00',
  ],
  history: ['history prod kv/config/limits --patch'],
  verify: ['verify 7f3k2a', 'verify prod --restore'],
  restore: [
    'restore prod --dry-run',
    'restore prod --only kv/config/limits --at yesterday',
    'restore 7f3k2a --to staging --only namespace/shop/',
  ],
  undo: ['undo 7f3k2a now --dry-run', 'undo 7f3k2a 9k2m4c --to prod --only kv/config/'],
  export: ['export 7f3k2a /mnt/usb', 'export 7f3k2a out --only volume/node1/data/etc'],
  prune: ['prune prod --dry-run'],
  agent: ['agent start', 'agent', 'agent unit systemd'],
  'manage open-database': [
    'manage open-database prod --at 2026-12-15T14:00',
    'manage open-database 7f3k2a shop-db-1 --database shop < query.sql > result.txt',
  ],
  'manage sheet': ['manage sheet > recovery.md'],
  'manage copy': ['manage copy', 'manage copy prod --to /mnt/usb'],
  'manage delete': ['manage delete 7f3k2a'],
  'manage notify': ['manage notify', 'manage notify prod'],
  'manage completion': [
    'manage completion bash > ~/.local/share/bash-completion/completions/cluster-backup',
    'manage completion zsh > "${fpath[1]}/_cluster-backup"',
    'manage completion fish > ~/.config/fish/completions/cluster-backup.fish',
  ],
};
