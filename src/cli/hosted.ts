import type { ResolvedCluster } from '../app/resolvedCluster';
import type { ClusterConfig } from '../core/config/parse';
import { coreErrors, toErrorInfo } from '../core/errors';
import type { HostedBackup, HostedListing, HostedRef } from '../core/model';
import type { Capabilities, SystemDefinition } from '../core/ports';
import type { Cli } from './cli';
import { cliErrors } from './cliErrors';
import { clusterNamed } from './configuration';
import { resolved } from './secrets';
import { listed } from '../core/sheet';
import type { ErrorInfo } from '../core/errors';

/** A cluster whose platform stores backups. */
export interface HostedCluster {
  config: ClusterConfig;
  system: SystemDefinition;
  /** What the system can do with backups on the platform. */
  abilities: NonNullable<Capabilities['hosted']>;
  cluster: ResolvedCluster;
}

/** Narrows the search for a backup. */
export interface WhichOptions {
  group?: string;
}

/** The minimum length of a partial ID. */
const SHORTEST_PIECE = 6;

const NOT_ABLE = {
  fetch: "can't be downloaded to the vault",
  restore: "can't be restored from here",
  remove: "can't be deleted from here",
} as const;

/**
 * Returns the named cluster with its secrets resolved, if its platform stores backups.
 *
 * @param capability the action that the platform must support
 * @throws `core.unsupported`, `core.unknownCluster`, `cli.usage` for --group on a platform without groups
 */
export async function hostedCluster(
  cli: Cli,
  name: string,
  { group }: WhichOptions,
  ability?: keyof typeof NOT_ABLE,
): Promise<HostedCluster> {
  const config = clusterNamed(await cli.configuration(), name);
  const system = (await cli.services.systems()).find(({ id }) => id === config.system);
  const abilities = system?.capabilities.hosted;
  if (system === undefined || abilities === undefined) {
    throw coreErrors.unsupported({
      message: `${system?.title ?? config.system} does not store backups on the platform.`,
      next: 'To see the backups in the vault, run "cluster-backup list".',
    });
  }
  if (ability !== undefined && abilities[ability] !== true) {
    throw coreErrors.unsupported({
      message: `Backups on the platform of ${system.title} ${NOT_ABLE[ability]}.`,
      next: instead(abilities, name),
    });
  }
  if (group !== undefined && abilities.group === undefined) {
    throw cliErrors.usage({
      message: `The backups of ${system.title} have no groups.`,
      next: 'Remove --group.',
    });
  }
  return { config, system, abilities, cluster: await resolved(cli, config) };
}

/**
 * Returns the only backup that matches a text.
 *
 * @throws `core.unknownBackup` if none or several match
 */
function chosenHosted(
  { backups, warnings }: HostedListing,
  cluster: string,
  text: string,
  { group }: WhichOptions,
): HostedBackup {
  const { matches, isWholeId } = matchHosted(backups, text, group);
  const [found, ...more] = matches;
  const next = `To see the IDs, run "cluster-backup hosted list ${cluster}".`;
  const unlisted =
    warnings.length > 0 ? ` Some backups could not be listed: ${warnings.join(' ')}` : '';
  if (found === undefined) {
    const where = group === undefined ? '' : ` in ${group}`;
    const message = `There is no backup "${text}"${where} on the platform of "${cluster}".`;
    throw coreErrors.unknownBackup({ message: message + unlisted, next });
  }
  if (more.length > 0) {
    const names = matches.map((one) => listed([one.group, one.id]).join('/')).join(', ');
    throw coreErrors.unknownBackup({
      message: `"${text}" matches several backups: ${names}.`,
      next,
    });
  }
  if (isWholeId || !unlisted) return found;
  const message = `"${text}" may match other backups too.${unlisted}`;
  throw coreErrors.unknownBackup({ message, next: `Use the full ID: ${found.id}.` });
}

/** Returns the backups that match a text. Only the most exact kind of match counts. */
function matchHosted(
  backups: readonly HostedBackup[],
  text: string,
  group: string | undefined,
): { matches: HostedBackup[]; isWholeId: boolean } {
  const within = backups.filter((backup) => group === undefined || backup.group === group);
  const slash = group === undefined ? text.lastIndexOf('/') : -1;
  const [of, rest] = [text.slice(0, Math.max(0, slash)), text.slice(slash + 1)];
  const inGroup = slash < 1 ? [] : backups.filter((backup) => backup.group === of);
  for (const [list, piece] of [
    [within, text],
    [inGroup, rest],
  ] as const) {
    const byId = list.filter(({ id }) => id === piece);
    if (byId.length > 0) return { matches: byId, isWholeId: true };
    const byName = list.filter(({ name }) => name === piece);
    if (byName.length > 0) return { matches: byName, isWholeId: false };
    const begun =
      piece.length < SHORTEST_PIECE ? [] : list.filter(({ id }) => id.startsWith(piece));
    if (begun.length > 0) return { matches: begun, isWholeId: false };
  }
  return { matches: [], isWholeId: false };
}

/**
 * Finds the backup that matches a text on the platform of the named cluster.
 *
 * @throws the errors of `resolveHostedCluster` and `selectHostedBackup`
 */
export async function hostedBackup(
  cli: Cli,
  name: string,
  text: string,
  ability?: keyof typeof NOT_ABLE,
  options: WhichOptions = {},
): Promise<FoundHosted> {
  const of = await hostedCluster(cli, name, options, ability);
  const operations = await cli.operations();
  const listing = await operations.listHosted({ cluster: of.cluster }, cli.context);
  return { ...of, hosted: chosenHosted(listing, name, text, options) };
}

/** Includes the group, so that the platform does not have to search for the backup. */
export function refOf({ id, group }: HostedBackup): HostedRef {
  return group === undefined ? { id } : { id, group };
}

function instead({ restore, fetch }: HostedCluster['abilities'], cluster: string): string {
  if (restore === true)
    return `To restore a backup, run "cluster-backup hosted restore ${cluster} ID".`;
  if (fetch)
    return `To download a backup to the vault, run "cluster-backup hosted download ${cluster} ID".`;
  return `To see the details of a backup, run "cluster-backup hosted show ${cluster} ID".`;
}

/** A backup on a platform, and its cluster. */
export interface FoundHosted extends HostedCluster {
  hosted: HostedBackup;
}

/** A cluster's backups on the platform, or the error that prevented listing them. */
export interface HostedList extends Partial<HostedListing> {
  config: ClusterConfig;
  system: SystemDefinition;
  cluster?: ResolvedCluster;
  error?: ErrorInfo;
}

/** How long a listing waits for platforms. */
const PATIENCE_MS = 5000;

/**
 * Lists the backups on the platforms of all clusters, or of one. It never prompts for a secret and never fails. A
 * platform that does not respond in time gets an `error`, so that it does not delay the vaults' backups.
 */
export async function listHosted(
  cli: Cli,
  only?: string,
  patience = PATIENCE_MS,
): Promise<HostedList[]> {
  const { clusters } = await cli.configuration();
  const systems = await cli.services.systems();
  const operations = await cli.operations();
  const lists = clusters.map(async (config): Promise<HostedList[]> => {
    const system = systems.find(({ id }) => id === config.system);
    if (system?.capabilities.hosted === undefined) return [];
    if (only !== undefined && config.name !== only) return [];
    const late = AbortSignal.timeout(patience);
    const signal = AbortSignal.any([cli.context.signal, late]);
    try {
      const cluster = await resolved(cli, config, { ask: false });
      const context = { ...cli.context, signal, progress: () => undefined };
      const listing = await Promise.race([
        operations.listHosted({ cluster }, context),
        new Promise<never>((_, reject) =>
          late.addEventListener('abort', () => reject(silent(config))),
        ),
      ]);
      return [{ config, system, cluster, ...listing }];
    } catch (cause) {
      cli.context.signal.throwIfAborted();
      const error = toErrorInfo(late.aborted ? silent(config) : cause);
      // A cluster that is not set up for its platform has nothing to report.
      return error.category === 'usage' && error.code !== 'config.secretMissing'
        ? []
        : [{ config, system, error }];
    }
  });
  return (await Promise.all(lists)).flat();
}

function silent({ name }: ClusterConfig) {
  return coreErrors.unexpected({
    message: `The platform of "${name}" did not respond in time.`,
    next: `Run "cluster-backup hosted list ${name}", which waits longer.`,
  });
}

/**
 * Searches all platforms for the backup that matches a text. Returns undefined if there is none.
 *
 * @throws `core.unknownBackup` if several match, or a platform could not be queried
 */
export async function findHosted(cli: Cli, text: string): Promise<FoundHosted | undefined> {
  const lists = await listHosted(cli);
  const found = lists.flatMap(({ config, system, cluster, backups = [], warnings = [] }) => {
    const abilities = system.capabilities.hosted;
    if (cluster === undefined || abilities === undefined) return [];
    if (matchHosted(backups, text, undefined).matches.length === 0) return [];
    const hosted = chosenHosted({ backups, warnings }, config.name, text, {});
    return [{ config, system, cluster, abilities, hosted }];
  });
  const [first, ...more] = found;
  if (more.length > 0) {
    throw coreErrors.unknownBackup({
      message: `"${text}" matches backups of several clusters: ${found.map(({ config }) => config.name).join(', ')}.`,
      next: 'Use "cluster-backup hosted", where you also name the cluster.',
    });
  }
  const unasked = lists.flatMap(({ error }) => error?.message ?? []);
  if (first !== undefined || unasked.length === 0) return first;
  throw coreErrors.unknownBackup({
    message: `No backup "${text}" was found, but some platforms did not respond: ${unasked.join(' ')}`,
  });
}

/**
 * Returns a hint to look on the platforms for a backup that no vault contains. Never fails.
 *
 * @returns undefined if no configured cluster stores its backups on a platform
 */
export async function hostedHint(cli: Cli): Promise<string | undefined> {
  try {
    const { clusters } = await cli.configuration();
    const systems = await cli.services.systems();
    const hosting = systems.filter(({ capabilities }) => capabilities.storage === 'hosted');
    const [first, ...more] = clusters.filter(({ system }) =>
      hosting.some(({ id }) => id === system),
    );
    if (first === undefined) return undefined;
    const also = more.length === 0 ? '' : ` (also ${more.map(({ name }) => name).join(', ')})`;
    return `The platform stores the backups of "${first.name}"${also}. To see them, run "cluster-backup hosted list ${first.name}".`;
  } catch {
    return undefined;
  }
}
