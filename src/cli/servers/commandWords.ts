import type { Command } from 'commander';
import { isRemote } from '../../core/copies/copyAddress';
import { backupArgumentCount } from '../options/atOption';
import type { Environment } from '../../core/util/environment';

// What the words of a parsed command refer to. Options are listed by the names of their values.

const FILE_OPTIONS = ['keysFile', 'kustomize', 'privateKey', 'secret'];
const FOLDER_OPTIONS = ['backupFolder', 'copies', 'from'];
const VARIABLE_OPTIONS = ['answerEnv', 'checkTokenEnv', 'keysEnv', 'passphraseEnv', 'secretEnv'];

/** In all other commands, --to names a cluster. */
const isToLocation = (command: Command) => command.name() === 'copy';

function optionValues(command: Command, names: readonly string[]): string[] {
  return names
    .flatMap((name) => [command.getOptionValue(name) as unknown].flat())
    .map((value) => (Array.isArray(value) ? (value[1] as unknown) : value))
    .filter((value) => typeof value === 'string');
}

function backupWords(command: Command): string[] {
  const { all, cluster } = command.opts<{ all?: boolean; cluster?: string }>();
  const isTextToFind = command.name() === 'find' && (all === true || cluster !== undefined);
  return isTextToFind ? [] : command.args.slice(0, backupArgumentCount(command));
}

/** Other words with a slash can be a platform's GROUP/ID. */
const isPath = (word: string) => /^([./~]|-$)|\\/.test(word);

/** Returns the names and IDs that can select a machine. A cluster that the command changes comes first. */
export function namingWords(command: Command): string[] {
  // Each command that is routed begins with a backup or a cluster.
  const takesCluster = backupArgumentCount(command) === 0;
  return [
    ...optionValues(command, isToLocation(command) ? [] : ['to', 'cluster']),
    ...(takesCluster ? command.args.slice(0, 1) : []),
    ...backupWords(command).filter((word) => word !== 'now' && !isPath(word) && !isRemote(word)),
  ];
}

/** Returns the files, folders and locations, except for the target of `export`. A backup on standard input is "-". */
export function pathWords(command: Command): string[] {
  const options = [...FILE_OPTIONS, ...FOLDER_OPTIONS, ...(isToLocation(command) ? ['to'] : [])];
  return [
    ...optionValues(command, options).filter((word) => word !== '-'),
    ...backupWords(command).filter((word) => isPath(word) || isRemote(word)),
  ];
}

export function readsInput(command: Command): boolean {
  if (command.name() === 'find') return command.args.includes('-');
  return command.name() === 'open-database' || optionValues(command, FILE_OPTIONS).includes('-');
}

/** Returns the variables that options name. A server gets no others. */
export function namedVariables(command: Command, env: Environment): Record<string, string> {
  const names = [
    ...optionValues(command, VARIABLE_OPTIONS),
    ...optionValues(command, ['set']).flatMap((value) => /^env:(.+)/.exec(value)?.[1] ?? []),
  ];
  return Object.fromEntries(names.flatMap((name) => (env[name] ? [[name, env[name]]] : [])));
}

/** Leaves out the options that are about this machine. */
export function argvForServer(argv: readonly string[]): string[] {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const isOwn = (word: string, at: number) =>
    /^--(config|server)(=|$)/.test(word) || /^--(config|server)$/.test(argv[at - 1] ?? '');
  return argv.filter((word, at) => at >= end || !isOwn(word, at));
}
