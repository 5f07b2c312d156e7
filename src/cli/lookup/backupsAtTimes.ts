import type { Command } from 'commander';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors } from '../../core/errors';
import {
  chooseBackupAtTime,
  hostedCandidate,
  backupFolderCandidate,
} from '../../core/history/backupAtTime';
import type { Candidate, SkipReason } from '../../core/history/backupAtTime';
import { parsePastTime } from '../../core/history/pastTime';
import { isHostedByDefault } from '../../core/policy/hostedPolicy';
import { listText } from '../../text/figures';
import type { ChosenBackup, Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { requireCluster } from '../configuration';
import { backupArgumentCount, isHostedCommand, requiredArguments } from '../options/atOption';
import { resolveHostedCluster } from './hostedBackups';
import { listBackups } from './folderBackups';

/** The commands that also take a backup on a platform. The others use the backup folder of such a cluster. */
const PLATFORM_COMMANDS = ['show', 'restore', 'rehearse', 'delete'];

interface Options {
  at: string[];
  to?: string;
  group?: string;
}

/** A cluster and a time, in the position of a backup. */
interface ClusterAtTime {
  cluster: string;
  at: string;
}

/** An entry of `usedBackups` in the `--json` output. Fields may be added, never changed. */
interface UsedBackupDocument {
  cluster: string;
  /** The time of `--at`, in ISO 8601. */
  at: string;
  timeZone: string;
  id: string;
  created: string;
  olderBySeconds: number;
  skipped: { id: string; created: string; reason: SkipReason | undefined }[];
}

/**
 * Returns the arguments of a command that was called with `--at`, as if the IDs of the chosen backups had been typed.
 * Prints which backups these are.
 *
 * @throws `cli.usage`, `core.unknownCluster`, `core.unknownBackup`, or the error of an unreadable backup folder or
 * platform
 */
export async function argumentsAtTimes(cli: Cli, command: Command): Promise<unknown[]> {
  const planned = await placeTimes(cli, command);
  const missing = requiredArguments.get(command)?.[planned.length];
  if (missing !== undefined) throw usageError(command, `Missing required argument '${missing}'.`);
  const words: string[] = [];
  const usedBackups: UsedBackupDocument[] = [];
  for (const word of planned) {
    const used = typeof word === 'string' ? word : await chooseBackup(cli, command, word);
    if (typeof used !== 'string') usedBackups.push(used);
    words.push(typeof used === 'string' ? used : used.id);
  }
  if (new Set(usedBackups.map(({ id }) => id)).size < usedBackups.length)
    cli.out.alert('Two times select the same backup. It does not show what changed between them.');
  cli.out.addToDocument({ usedBackups });
  return command.registeredArguments.map(({ variadic }, index) =>
    variadic ? words.slice(index) : words[index],
  );
}

/** Pairs the times with the clusters among the arguments, in order. A single cluster or time applies to all. */
async function placeTimes(cli: Cli, command: Command): Promise<(string | ClusterAtTime)[]> {
  const { at: times, to } = command.opts<Options>();
  const count = backupArgumentCount(command);
  if (times.length > count) throw usageError(command, 'There are more --at options than backups.');
  const configuration = await cli.configuration();
  // A cluster with an invalid configuration counts too, so that another cluster is never used in its place.
  const names = new Set([
    ...configuration.clusters.map(({ name }) => name),
    ...configuration.problems.flatMap(({ cluster }) => cluster ?? []),
  ]);
  const typed = command.args;
  const positions = typed.slice(0, count).flatMap((word, index) => (names.has(word) ? index : []));
  const planned: (string | ClusterAtTime)[] = [...typed];
  const [first, ...more] = positions;
  if (more.length === 0) {
    const implied = to ?? (names.size === 1 ? [...names][0] : undefined);
    // With a backup as one of two arguments, the order would be a guess.
    const canImply = typed.length === 0 || times.length === count;
    const cluster = first === undefined ? (canImply ? implied : undefined) : typed[first];
    if (cluster === undefined) throw noClusterError(typed[0], names);
    const pairs = times.map((at) => ({ cluster, at }));
    planned.splice(first ?? 0, positions.length, ...pairs);
    if (isHostedCommand(command)) planned.unshift(cluster);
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

async function chooseBackup(
  cli: Cli,
  command: Command,
  { cluster, at }: ClusterAtTime,
): Promise<UsedBackupDocument> {
  const config = requireCluster(await cli.configuration(), cluster);
  const zone = config.policy?.timeZone ?? 'UTC';
  const parsed = parsePastTime(at, zone, cli.services.clock.now());
  if ('problem' in parsed) throw cliErrors.usage(parsed.problem);
  const candidates = (await usesPlatform(cli, command, config))
    ? await platformCandidates(cli, cluster, command.opts<Options>())
    : await backupFolderCandidates(cli, config);
  const choice = chooseBackupAtTime(candidates, { cluster, time: parsed.time, zone });
  if (parsed.warning !== undefined) cli.out.alert(parsed.warning);
  if ('problem' in choice) throw coreErrors.unknownBackup(choice.problem);
  const { used, olderBySeconds, skipped, message, warning } = choice;
  if (warning !== undefined) cli.out.alert(warning);
  cli.out.announce(message);
  cli.chosenBackups.set(used.id, used.backup);
  const iso = (time: number) => new Date(time).toISOString();
  return {
    cluster,
    at: iso(parsed.time),
    timeZone: zone,
    id: used.id,
    created: iso(used.created),
    olderBySeconds,
    skipped: skipped.map(({ id, created, skip }) => ({ id, created: iso(created), reason: skip })),
  };
}

async function usesPlatform(cli: Cli, command: Command, config: ClusterConfig): Promise<boolean> {
  if (isHostedCommand(command)) return true;
  if (!PLATFORM_COMMANDS.includes(command.name())) return false;
  const system = (await cli.services.systems()).find(({ id }) => id === config.system);
  return isHostedByDefault(system);
}

async function backupFolderCandidates(
  cli: Cli,
  { name, backupFolder }: ClusterConfig,
): Promise<Candidate<ChosenBackup>[]> {
  const list = await listBackups(cli, { cluster: name, backupFolder, adopt: true });
  if (list.failures.length > 0) throw list.failures[0];
  for (const { error } of list.problems) cli.out.alert(`Not searched: ${error.message}`);
  return list.found.map((found) => ({ ...backupFolderCandidate(found.backup), backup: found }));
}

async function platformCandidates(
  cli: Cli,
  name: string,
  options: Options,
): Promise<Candidate<ChosenBackup>[]> {
  const { cluster } = await resolveHostedCluster(cli, name, options);
  const listing = await (await cli.operations()).listHosted({ cluster }, cli.context);
  const backups = listing.backups.filter(({ group }) => (options.group ?? group) === group);
  const groups = new Set(backups.flatMap(({ group }) => group ?? []));
  // The newest backup of any environment would be a matter of chance.
  if (groups.size > 1) {
    throw cliErrors.usage({
      message: `The backups of "${name}" are in several groups: ${listText([...groups])}.`,
      next: `Name the group: run "cluster-backup hosted show ${name} --group NAME --at TIME". "hosted restore" and "hosted delete" take the same options.`,
    });
  }
  for (const warning of listing.warnings) cli.out.alert(warning);
  return backups.map((hosted) => ({
    ...hostedCandidate(hosted),
    backup: { cluster: name, hosted },
  }));
}

function noClusterError(typed: string | undefined, names: ReadonlySet<string>) {
  return cliErrors.usage({
    message: `--at needs a cluster${typed === undefined ? '' : `, and there is no cluster "${typed}"`}.`,
    next:
      names.size === 0
        ? 'To add a cluster, run "cluster-backup init".'
        : `Name the cluster instead of the backup. The configuration has ${listText([...names])}.`,
  });
}

function usageError(command: Command, message: string) {
  const name = `${isHostedCommand(command) ? 'hosted ' : ''}${command.name()}`;
  return cliErrors.usage({ message, next: `Run "cluster-backup ${name} --help".` });
}
