import type { Command } from 'commander';
import type { ItemSelector } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import { closestName, didYouMean } from '../../text/closestName';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { fullName, taskOf } from '../commandNames';
import { backupArgumentCount, requiredArguments } from '../options/atOption';
import type { NamedCluster, UsedBackupDocument } from './chooseBackup';
import { programCall } from '../terminal/programCall';

/** The commands that change a backup, which must therefore be named exactly. */
const CHANGING_COMMANDS = ['delete', 'pin', 'unpin', 'label'];

interface Options {
  at: string[];
  to?: string;
  all?: boolean;
  export?: boolean;
  due?: boolean;
  copies?: boolean;
  live?: boolean;
  cluster?: string;
  remove?: string;
  platform?: boolean;
  group?: string;
  only?: string | string[] | ItemSelector[];
}

/**
 * Returns the arguments of a command that takes backups, as if the IDs had been typed in place of clusters. Prints
 * which backups these are.
 *
 * @throws `cli.usage`, and the errors of `chooseBackup`
 */
export async function argumentsWithIds(cli: Cli, command: Command): Promise<unknown[]> {
  const required = requiredArguments.get(command);
  const planned = await (required === undefined ? placeNames : placeTimes)(cli, command);
  if (planned.every((word) => typeof word === 'string')) return command.processedArgs as unknown[];
  const missing = required?.[planned.length];
  if (missing !== undefined) throw usageError(command, `Missing required argument '${missing}'.`);
  const { chooseBackup } = await import('./chooseBackup');
  const pathsOf = (definition: SystemDefinition | undefined) =>
    pathsReadBy(command, planned[1], definition);
  const { platform, group } = command.opts<Options>();
  const use = {
    task: taskOf(command),
    isOnPlatform: platform === true,
    group,
    pathsOf,
  };
  const words: string[] = [];
  const usedBackups: UsedBackupDocument[] = [];
  for (const word of planned) {
    const used = typeof word === 'string' ? word : await chooseBackup(cli, word, use);
    if (typeof used !== 'string') usedBackups.push(used);
    words.push(typeof used === 'string' ? used : used.id);
  }
  if (new Set(usedBackups.map(({ id }) => id)).size < usedBackups.length)
    cli.out.alert('Two times select the same backup. It does not show what changed between them.');
  cli.out.addToDocument({ usedBackups });
  cli.argvWithIds = withArguments(cli.argv, command, words);
  return command.registeredArguments.map(({ variadic }, index) =>
    variadic ? words.slice(index) : words[index],
  );
}

/** Returns the ID that a cluster's name stands for in this task. Any other word stays as it is. */
export async function backupIdOf(cli: Cli, task: string, word: string): Promise<string> {
  if (!(await isClusterName(cli, word))) return word;
  const { chooseBackup } = await import('./chooseBackup');
  return (await chooseBackup(cli, { cluster: word }, { task })).id;
}

/** Returns a command line with other arguments, and without `--at`. */
function withArguments(argv: readonly string[], command: Command, words: string[]): string[] {
  const known = [command, command.parent, command.parent?.parent].flatMap(
    (level) => level?.options ?? [],
  );
  const rest = [...argv];
  const plain: string[] = [];
  const options: string[] = [];
  while (rest.length > 0) {
    const word = rest.shift() ?? '';
    const hasValue = known.some(
      ({ long, short, required }) => required && [long, short].includes(word),
    );
    const value = hasValue ? rest.splice(0, 1) : [];
    if (word === '--') plain.push(...rest.splice(0));
    else if (!/^-./.test(word)) plain.push(word);
    else if (!/^--at(=|$)/.test(word)) options.push(word, ...value);
  }
  return [...plain.slice(0, plain.length - command.args.length), ...words, ...options];
}

/** Returns the paths that a command reads, or none if it needs the whole backup. */
function pathsReadBy(
  command: Command,
  second: string | NamedCluster | undefined,
  definition: SystemDefinition | undefined,
): string[] {
  const options = command.opts<Options>();
  const asFolder = (path: string) => (path.endsWith('/') ? path : `${path}/`);
  const name = taskOf(command);
  if (name === 'cat' || name === 'ls') {
    if (typeof second !== 'string' || second === '') return [];
    return [name === 'ls' || options.all || options.export ? asFolder(second) : second];
  }
  const chosen = [options.only ?? []].flat();
  // Only the backup knows what a stack consists of.
  const scopes = definition?.capabilities.contents?.scopes ?? [];
  if (chosen.some((one) => typeof one !== 'string' && scopes.includes(one.kind))) return [];
  return chosen.map((one) => asFolder(typeof one === 'string' ? one : `${one.kind}/${one.name}`));
}

/** Finds the clusters among the arguments of a command without `--at`. */
async function placeNames(cli: Cli, command: Command): Promise<(string | NamedCluster)[]> {
  const { all, due, copies, live, cluster, remove } = command.opts<Options>();
  const name = taskOf(command);
  const isForMany =
    name !== 'cat' && ([all, due, copies, live].includes(true) || cluster !== undefined);
  if (isForMany || remove !== undefined) return command.args;
  // A file needs no configuration. If the command needs one, it reports the error itself.
  const names = await clusterNames(cli).catch(() => new Set<string>());
  // In `diff`, a cluster on the second side is the cluster itself.
  const count = name === 'diff' ? 1 : backupArgumentCount(command);
  const planned: (string | NamedCluster)[] = [...command.args];
  for (const [position, word] of command.args.slice(0, count).entries()) {
    if (!names.has(word) || (name === 'undo' && word === 'now')) continue;
    if (CHANGING_COMMANDS.includes(name)) throw needsIdError(name, word);
    planned[position] = { cluster: word };
  }
  return planned;
}

/** A cluster's name wins over a file of that name, which needs `./`. */
export async function isClusterName(cli: Cli, word: string): Promise<boolean> {
  const names = await clusterNames(cli).catch(() => new Set<string>());
  return names.has(word);
}

/** A cluster with an invalid configuration counts too, so that another cluster is never used in its place. */
async function clusterNames(cli: Cli): Promise<Set<string>> {
  const { clusters, problems } = await cli.configuration();
  return new Set([
    ...clusters.map(({ name }) => name),
    ...problems.flatMap(({ cluster }) => cluster ?? []),
  ]);
}

/** Pairs the times with the clusters among the arguments, in order. A single cluster or time applies to all. */
async function placeTimes(cli: Cli, command: Command): Promise<(string | NamedCluster)[]> {
  const { at: times, to } = command.opts<Options>();
  const count = backupArgumentCount(command);
  if (times.length > count) throw usageError(command, 'There are more --at options than backups.');
  const names = await clusterNames(cli);
  const typed = command.args;
  const positions = typed.slice(0, count).flatMap((word, index) => (names.has(word) ? index : []));
  const planned: (string | NamedCluster)[] = [...typed];
  const [first, ...more] = positions;
  if (more.length === 0) {
    const implied = to ?? (names.size === 1 ? [...names][0] : undefined);
    // With a backup as one of two arguments, the order would be a guess.
    const canImply = typed.length === 0 || times.length === count;
    const cluster = first === undefined ? (canImply ? implied : undefined) : typed[first];
    if (cluster === undefined) throw noClusterError(typed[0], names);
    const pairs = times.map((at) => ({ cluster, at }));
    planned.splice(first ?? 0, positions.length, ...pairs);
  } else if (times.length === 1 || times.length === positions.length) {
    for (const [index, position] of positions.entries()) {
      planned[position] = { cluster: typed[position] ?? '', at: times[index] ?? times[0] ?? '' };
    }
  } else throw usageError(command, 'Use --at once, or once for each cluster.');
  const { registeredArguments: declared } = command;
  if (planned.length <= declared.length || declared.at(-1)?.variadic === true) return planned;
  throw first === undefined
    ? noClusterError(typed[0], names)
    : usageError(command, 'Too many arguments: with --at, no backup is named.');
}

function needsIdError(command: string, cluster: string) {
  return cliErrors.usage({
    message: `"${cluster}" is a cluster, and "${command}" needs one of its backups.`,
    next: `Use an ID from "${programCall()} list ${cluster}", or add --at TIME.`,
  });
}

function noClusterError(typed: string | undefined, names: ReadonlySet<string>) {
  return cliErrors.usage({
    message: `--at needs a cluster${typed === undefined ? '' : `, and there is no cluster "${typed}"`}.`,
    next:
      names.size === 0
        ? `To add a cluster, run "${programCall()} init".`
        : `${didYouMean(typed && closestName(typed, [...names]))}Name the cluster instead of the backup. The configuration has ${listText([...names])}.`,
  });
}

function usageError(command: Command, message: string) {
  return cliErrors.usage({ message, next: `Run "cluster-backup ${fullName(command)} --help".` });
}
