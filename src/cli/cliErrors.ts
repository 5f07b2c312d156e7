import { CommanderError } from 'commander';
import { errorTable, exitCode, toErrorInfo } from '../core/errors';
import { advise, terminalCommand } from '../core/advice';

/** Errors of the command line itself. */
export const cliErrors = errorTable('cli', {
  /** The command line is wrong. */
  usage: { category: 'usage', next: 'Run "cluster-backup --help".' },
  /** There is no configuration file. */
  noConfiguration: {
    category: 'usage',
    next: advise`Run ${terminalCommand('init')} to create the file, or use another one with --config FILE or CLUSTER_BACKUP_CONFIG.`,
  },
  /** The action needs a confirmation, but there is no terminal to ask in. */
  confirmationNeeded: {
    category: 'usage',
    next: 'To continue without a prompt, add --yes.',
  },
  /** The confirmation was not typed. */
  notConfirmed: { category: 'cancelled', next: 'Nothing was changed.' },
  /** The partial ID matches several backups. */
  ambiguousBackup: { category: 'usage', next: 'Enter more characters of the ID.' },
  /** The name matches both a file in the current folder and a backup. */
  ambiguousSource: {
    category: 'usage',
    next: 'For the file in this folder, write ./NAME. For the backup, write its ID.',
  },
  /** Several servers fit the command. Nothing was started. */
  ambiguousServer: {
    category: 'usage',
    next: 'Add --server NAME. To list your servers, or to remove a lost one, use "cluster-backup manage servers".',
  },
  /** The server is not in the user's list. */
  unknownServer: {
    category: 'usage',
    next: 'To add a server, run "cluster-backup init --server ssh://USER@HOST".',
  },
  /** An option names an environment variable that is not set. */
  variableMissing: { category: 'usage', next: 'Set the variable, or use another one.' },
  /** A cluster did not respond in time. */
  noAnswer: {
    category: 'failed',
    next: 'Check the address and the network, and try again.',
  },
  /** An option names an object that is not in the backup, probably because of a typo. Nothing was changed. */
  unknownItem: {
    category: 'usage',
    next: 'Remove it and add --dry-run: the plan lists every object in the backup with its ID.',
  },
  /** The plan of a backup has a blocker, and nothing was started. */
  backupBlocked: {
    category: 'refused',
    next: 'Resolve the blockers in the plan. To see them, add --dry-run.',
  },
  /** `diff` found a difference. */
  different: { category: 'failed', next: 'The lines above show the differences.' },
  /** `diff` found no difference, but only one side has the tables of a database. */
  notCompared: {
    category: 'failed',
    next: 'Check that the database is running, or choose backups that both contain it. To compare only other paths, add --only.',
  },
  /** `status --deep` found a problem. */
  unwell: { category: 'failed', next: 'The messages above say what to do.' },
  /** `backup --all` could not back up every cluster. */
  someFailed: { category: 'failed', next: 'The messages above say what failed and what to do.' },
  /** `export` would overwrite a file. */
  fileExists: {
    category: 'refused',
    next: 'Choose another name. Existing files are never overwritten.',
  },
});

/** The exit codes. They are part of the interface. */
export const EXIT = {
  done: 0,
  failed: 1,
  usage: 2,
  refused: 3,
  incomplete: 4,
  cancelled: 130,
  /** What a shell reports for SIGKILL. */
  killed: 137,
} as const;

/** For the reference. */
export const EXIT_MEANINGS: Readonly<Record<keyof typeof EXIT, string>> = {
  done: 'Done.',
  failed:
    'Failed. The message says what was changed. `diff`: there are differences. `status --deep`: there is a problem. `find --all`: a backup could not be searched.',
  usage:
    'Wrong usage or configuration. Nothing was started, except that a command for all clusters first handles those without a mistake.',
  refused:
    'Refused because of a damaged backup, a blocker, a lock or a missing secret. Nothing was changed. With `--dry-run`: the plan is blocked, or a chosen object can’t be written.',
  incomplete:
    'Done, but the message names something that is missing, inconsistent or does not work. `status`: a cluster is at risk, not restorable or unknown. `repair`: a problem is left. `list`: there may be more backups than it could read.',
  cancelled: 'Cancelled by a signal, or not confirmed. A running agent stops with 0.',
  killed:
    'A file operation did not respond, such as on a disconnected share, so the process killed itself. The message has the code that it would have had.',
};

/**
 * Returns the exit code for the error that ended a command. Commander also throws for --help and --version, which are
 * not failures.
 */
export function exitCodeOf(error: unknown, command?: string): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.done : EXIT.usage;
  const { code, category } = toErrorInfo(error);
  const isRestored = command === 'restore' && code === 'core.checkAfterRestore';
  return isRestored ? EXIT.incomplete : exitCode(category);
}
