import { Command } from 'commander';
import { VERSION } from '../core/version';
import type { Cli, GlobalOptions, WithCli } from './cli';
import { activitiesCommand } from './commands/setup/activities';
import { agentCommand } from './commands/policy/agent';
import { catCommand } from './commands/contents/cat';
import { clustersCommand } from './commands/setup/clusters';
import { compareCommand } from './commands/contents/compare';
import { completionCommand } from './commands/setup/completion';
import { contentsCommand } from './commands/contents/contents';
import { copyCommand } from './commands/backup/copy';
import { createCommand } from './commands/backup/create';
import { deleteCommand } from './commands/backup/delete';
import { diffCommand } from './commands/contents/diff';
import { doctorCommand } from './commands/setup/doctor';
import { exportCommand } from './commands/backup/export';
import { findCommand } from './commands/contents/find';
import { historyCommand } from './commands/contents/history';
import { hostedCommand } from './commands/backup/hosted';
import { initCommand } from './commands/setup/init';
import { inspectCommand } from './commands/contents/inspect';
import { labelCommand } from './commands/backup/label';
import { listCommand } from './commands/backup/list';
import { lsCommand } from './commands/contents/ls';
import { passphraseCommand } from './commands/backup/passphrase';
import { pinCommand, unpinCommand } from './commands/policy/pin';
import { pruneCommand } from './commands/policy/prune';
import { recoverCommand, resumeCommand } from './commands/restore/recover';
import { rehearseCommand } from './commands/restore/rehearse';
import { restoreCommand } from './commands/restore/restore';
import { retentionCommand } from './commands/policy/retention';
import { sheetCommand } from './commands/restore/sheet';
import { showCommand } from './commands/backup/show';
import { undoCommand } from './commands/restore/undo';
import { verifyCommand } from './commands/backup/verify';
import { withConfigWarnings } from './cli';
import { addAtOptions, requiredArguments } from './options/atOption';

export interface ProgramHooks {
  /** Creates the `Cli` for the actions, once the options are parsed. */
  cli(global: GlobalOptions): Cli;
  writeOut(text: string): void;
  /** Prints the help when no command was given. Errors are thrown instead. */
  writeErr(text: string): void;
}

/** The commands by name, in the order of the help. Each is behind a function, so that its file loads only if it is needed. */
export const COMMANDS = new Map(
  Object.entries({
    init: () => initCommand,
    clusters: () => clustersCommand,
    contents: () => contentsCommand,
    create: () => createCommand,
    hosted: () => hostedCommand,
    retention: () => retentionCommand,
    list: () => listCommand,
    show: () => showCommand,
    inspect: () => inspectCommand,
    ls: () => lsCommand,
    cat: () => catCommand,
    find: () => findCommand,
    diff: () => diffCommand,
    history: () => historyCommand,
    verify: () => verifyCommand,
    compare: () => compareCommand,
    restore: () => restoreCommand,
    undo: () => undoCommand,
    rehearse: () => rehearseCommand,
    resume: () => resumeCommand,
    recover: () => recoverCommand,
    sheet: () => sheetCommand,
    prune: () => pruneCommand,
    delete: () => deleteCommand,
    pin: () => pinCommand,
    unpin: () => unpinCommand,
    label: () => labelCommand,
    export: () => exportCommand,
    copy: () => copyCommand,
    passphrase: () => passphraseCommand,
    activities: () => activitiesCommand,
    agent: () => agentCommand,
    doctor: () => doctorCommand,
    completion: () => completionCommand,
  }),
);

/** Returns the commands that a command line needs. Defining all of them would be a tenth of a quick command's time. */
function commandsFor([first = '', second, typed = '', ...more]: readonly string[]) {
  if (first === '--version') return [];
  const isCompleting = first === 'complete' && second === '--' && more.length > 0;
  const only = COMMANDS.get(isCompleting ? typed : first);
  if (only === undefined) return [...COMMANDS.values()].map((load) => load());
  return new Set(isCompleting ? [only(), completionCommand] : [only()]);
}

/**
 * Creates the `cluster-backup` program. It throws `CommanderError` instead of exiting the process.
 *
 * @param argv the only command line that it has to parse; by default, it has all commands
 */
export function createProgram(hooks: ProgramHooks, argv: readonly string[] = []): Command {
  const program = new Command('cluster-backup')
    .description('Back up clusters. Browse, verify and restore the backups.')
    .version(VERSION)
    .option(
      '--config <file>',
      'configuration file (default: $CLUSTER_BACKUP_CONFIG, or the file in your user folder)',
    )
    .option('--json', 'print results as one JSON document, errors as JSON lines')
    .option('-q, --quiet', 'print results and errors only')
    .option('-v, --verbose', 'also print the log and error details')
    .configureHelp({ showGlobalOptions: true, sortSubcommands: false })
    .configureOutput({
      writeOut: (text) => hooks.writeOut(text),
      writeErr: (text) => hooks.writeErr(text),
      // `runCli` prints all errors, in the project's own format.
      outputError: () => undefined,
    })
    .exitOverride()
    .showHelpAfterError(false)
    .addHelpText(
      'after',
      '\nExit codes: 0 done, 1 failed, 2 wrong usage, 3 refused by a check, 4 incomplete backup, 130 cancelled.',
    );
  const withCli: WithCli =
    (action) =>
    async (...params) => {
      const command = params.at(-1) as Command;
      const cli = withConfigWarnings(hooks.cli(command.optsWithGlobals()));
      const args = requiredArguments.has(command)
        ? await (await import('./lookup/backupsAtTimes')).argumentsAtTimes(cli, command)
        : command.processedArgs;
      await action(cli, args as string[], command.opts<object>() as never);
    };
  for (const add of commandsFor(argv)) add(program, withCli);
  addAtOptions(program);
  for (const command of program.commands) {
    const lines = EXAMPLES[command.name()]?.map((line) => `  cluster-backup ${line}`);
    if (lines !== undefined) command.addHelpText('after', `\nExamples:\n${lines.join('\n')}`);
  }
  return program;
}

/** The examples that are shown below each command's help. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  init: [
    'init',
    'init prod --encrypt --system consul --set address=https://consul:8501',
    'init prod --encrypt --system swarm --set host=ssh://ops@manager1',
  ],
  clusters: ['clusters'],
  create: ['create prod --label before-upgrade', 'create --all --quiet'],
  list: ['list prod --since 7d', 'list --label before- --limit 5', 'list --at s3://bucket/prefix'],
  show: ['show 7f3k2a'],
  inspect: ['inspect 7f3k2a', 'inspect backup.snap --json'],
  ls: ['ls 7f3k2a kv/config'],
  cat: [
    'cat 7f3k2a kv/config/limits',
    'cat prod kv/config/limits --at 2026-12-15T14:00',
    'cat 7f3k2a kv/config --all > config.txt',
  ],
  find: ['find 7f3k2a postgres://', 'find --all db.internal', 'find --cluster prod --show-secrets'],
  diff: ['diff 7f3k2a', 'diff 7f3k2a 9k2m4c', 'diff prod --at 2026-12-14 --at 2026-12-15T14:00'],
  history: ['history prod kv/config/limits --patch'],
  verify: ['verify 7f3k2a'],
  restore: [
    'restore 7f3k2a --to prod --dry-run',
    'restore 7f3k2a --to prod --only kv/config/limits',
  ],
  undo: ['undo 7f3k2a 9k2m4c --dry-run', 'undo 7f3k2a 9k2m4c --to prod --only kv/config/'],
  rehearse: ['rehearse prod'],
  sheet: ['sheet > recovery.md'],
  export: ['export 7f3k2a /mnt/usb', 'export 7f3k2a out --only volume/node1/data/etc'],
  copy: ['copy', 'copy prod --to /mnt/usb'],
  prune: ['prune prod --dry-run'],
  delete: ['delete 7f3k2a'],
  agent: ['agent', 'agent unit systemd'],
  doctor: ['doctor'],
  completion: [
    'completion bash > ~/.local/share/bash-completion/completions/cluster-backup',
    'completion zsh > "${fpath[1]}/_cluster-backup"',
    'completion fish > ~/.config/fish/completions/cluster-backup.fish',
  ],
};
