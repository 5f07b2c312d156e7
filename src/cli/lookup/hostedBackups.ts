import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors, type ErrorInfo, toErrorInfo } from '../../core/errors';
import type { HostedBackup, HostedListing, HostedRef } from '../../core/model/model';
import type { HostedBackups, SystemDefinition } from '../../core/ports';
import { untilCancelled } from '../../core/util/untilCancelled';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { requireCluster } from '../configuration';
import { resolveClusterSecrets } from '../secrets';
import { applicableEntries } from '../../core/model/sheet';
import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import { actionCommand, programCall } from '../terminal/programCall';

/** A cluster whose platform stores backups. */
export interface HostedCluster {
  config: ClusterConfig;
  system: SystemDefinition;
  /** What the system can do with backups on the platform. */
  capabilities: HostedBackups;
  cluster: ResolvedCluster;
}

/** Narrows the search for a backup. */
export interface GroupOptions {
  group?: string;
}

/** The minimum length of a partial ID. */
const MIN_PARTIAL_ID_LENGTH = 6;

const UNSUPPORTED_TEXT = {
  download: "can't be downloaded to the backup folder",
  restore: "can't be restored from here",
  remove: "can't be deleted from here",
} as const;

/**
 * Returns the named cluster with its secrets resolved, if its platform stores backups.
 *
 * @param capability the action that the platform must support
 * @throws `core.unsupported`, `core.unknownCluster`, `cli.usage` for --group on a platform without groups
 */
export async function resolveHostedCluster(
  cli: Cli,
  name: string,
  { group }: GroupOptions,
  capability?: keyof typeof UNSUPPORTED_TEXT,
): Promise<HostedCluster> {
  const config = requireCluster(await cli.configuration(), name);
  const system = await cli.services.system(config.system);
  const capabilities = system?.capabilities.hosted;
  if (system === undefined || capabilities === undefined) {
    throw coreErrors.unsupported({
      message: `${system?.title ?? config.system} does not store backups on the platform.`,
      next: `To see the backups in the backup folder, run "${programCall()} list".`,
    });
  }
  if (capability !== undefined && capabilities[capability] === undefined) {
    throw coreErrors.unsupported({
      message: `Backups on the platform of ${system.title} ${UNSUPPORTED_TEXT[capability]}.`,
      next: alternativeCommandHint(capabilities),
    });
  }
  if (group !== undefined && capabilities.group === undefined) {
    throw cliErrors.usage({
      message: `The backups of ${system.title} have no groups.`,
      next: 'Remove --group.',
    });
  }
  return { config, system, capabilities, cluster: await resolveClusterSecrets(cli, config) };
}

/**
 * Returns the only backup that matches a text.
 *
 * @throws `core.unknownBackup` if none or several match
 */
function selectHostedBackup(
  { backups, warnings }: HostedListing,
  cluster: string,
  text: string,
  { group }: GroupOptions,
): HostedBackup {
  const { matches, isWholeId } = matchHostedBackups(backups, text, group);
  const [found, ...more] = matches;
  const next = `To see the IDs, run "${programCall()} list ${cluster} --platform".`;
  const unlisted =
    warnings.length > 0 ? ` Some backups could not be listed: ${warnings.join(' ')}` : '';
  if (found === undefined) {
    const groupText = group === undefined ? '' : ` in ${group}`;
    const message = `There is no backup "${text}"${groupText} on the platform of "${cluster}".`;
    throw coreErrors.unknownBackup({ message: message + unlisted, next });
  }
  if (more.length > 0) {
    const names = matches.map((one) => applicableEntries([one.group, one.id]).join('/')).join(', ');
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
function matchHostedBackups(
  backups: readonly HostedBackup[],
  text: string,
  group: string | undefined,
): { matches: HostedBackup[]; isWholeId: boolean } {
  const candidates = backups.filter((backup) => group === undefined || backup.group === group);
  const slash = group === undefined ? text.lastIndexOf('/') : -1;
  const groupPrefix = text.slice(0, Math.max(0, slash));
  const rest = text.slice(slash + 1);
  const inGroup = slash < 1 ? [] : backups.filter((backup) => backup.group === groupPrefix);
  for (const [list, query] of [
    [candidates, text],
    [inGroup, rest],
  ] as const) {
    const byId = list.filter(({ id }) => id === query);
    if (byId.length > 0) return { matches: byId, isWholeId: true };
    const byName = list.filter(({ name }) => name === query);
    if (byName.length > 0) return { matches: byName, isWholeId: false };
    const byPrefix =
      query.length < MIN_PARTIAL_ID_LENGTH ? [] : list.filter(({ id }) => id.startsWith(query));
    if (byPrefix.length > 0) return { matches: byPrefix, isWholeId: false };
  }
  return { matches: [], isWholeId: false };
}

/**
 * Finds the backup that matches a text on the platform of the named cluster.
 *
 * @throws the errors of `resolveHostedCluster` and `selectHostedBackup`
 */
export async function findHostedInCluster(
  cli: Cli,
  name: string,
  text: string,
  capability?: keyof typeof UNSUPPORTED_TEXT,
  options: GroupOptions = {},
): Promise<FoundHosted> {
  const hostedCluster = await resolveHostedCluster(cli, name, options, capability);
  const chosen = cli.chosenBackups.get(text);
  if (chosen !== undefined && 'hosted' in chosen && chosen.cluster === name)
    return { ...hostedCluster, hosted: chosen.hosted };
  const operations = await cli.operations();
  const listing = await operations.listHosted({ cluster: hostedCluster.cluster }, cli.context);
  if (
    chosen !== undefined &&
    'hosted' in chosen &&
    listing.backups.every(({ id }) => id !== text)
  ) {
    throw coreErrors.unknownBackup({
      message: `The platform can use a backup of "${chosen.cluster}" only for that cluster.`,
      next: `To get its data into "${name}", use an export.`,
    });
  }
  return { ...hostedCluster, hosted: selectHostedBackup(listing, name, text, options) };
}

/** Includes the group, so that the platform does not have to search for the backup. */
export function hostedRefOf({ id, group }: HostedBackup): HostedRef {
  return group === undefined ? { id } : { id, group };
}

function alternativeCommandHint({ restore, download }: HostedCluster['capabilities']): string {
  if (restore !== undefined)
    return `To restore a backup, run "${actionCommand({ type: 'restore', id: 'ID' })}".`;
  if (download !== undefined)
    return `To download a backup to the backup folder, run "${programCall()} manage download ID".`;
  return `To see the details of a backup, run "${actionCommand({ type: 'open', id: 'ID' })}".`;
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
const LIST_TIMEOUT_MS = 5000;

/**
 * Lists the backups on the platforms of all clusters, or of one. It never prompts for a secret and never fails. A
 * platform that does not respond in time gets an `error`, so that it does not delay the backup folders' backups.
 */
export async function listAllHostedBackups(
  cli: Cli,
  clusterName?: string,
  timeoutMs = LIST_TIMEOUT_MS,
): Promise<HostedList[]> {
  const { clusters } = await cli.configuration();
  const systems = await cli.services.systems(clusters.map(({ system }) => system));
  const lists = clusters.map(async (config): Promise<HostedList[]> => {
    const system = systems.find(({ id }) => id === config.system);
    if (system?.capabilities.hosted === undefined) return [];
    if (clusterName !== undefined && config.name !== clusterName) return [];
    try {
      return [{ config, system, ...(await listPlatformInTime(cli, config, timeoutMs)) }];
    } catch (cause) {
      cli.context.signal.throwIfAborted();
      const error = toErrorInfo(cause);
      // A cluster that is not set up for its platform has nothing to report.
      return error.category === 'usage' && error.code !== 'config.secretMissing'
        ? []
        : [{ config, system, error }];
    }
  });
  return (await Promise.all(lists)).flat();
}

/** Lists a cluster's backups on its platform, without a prompt for secrets. */
export async function listPlatformInTime(
  cli: Cli,
  config: ClusterConfig,
  timeoutMs = LIST_TIMEOUT_MS,
): Promise<HostedListing & { cluster: ResolvedCluster }> {
  const operations = await cli.operations();
  const timeout = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([cli.context.signal, timeout]);
  try {
    const cluster = await resolveClusterSecrets(cli, config, { ask: false });
    const context = { ...cli.context, signal, progress: () => undefined };
    const listing = await untilCancelled(operations.listHosted({ cluster }, context), signal);
    return { cluster, ...listing };
  } catch (error) {
    throw timeout.aborted ? platformTimeoutError(config) : error;
  }
}

function platformTimeoutError({ name }: ClusterConfig) {
  return coreErrors.unexpected({
    message: `The platform of "${name}" did not respond in time.`,
    next: `Run "${programCall()} list ${name} --platform", which waits longer.`,
  });
}

/**
 * Searches all platforms for the backup that matches a text. Returns undefined if there is none.
 *
 * @throws `core.unknownBackup` if several match, or a platform could not be queried
 */
export async function findHostedBackup(cli: Cli, text: string): Promise<FoundHosted | undefined> {
  const chosen = cli.chosenBackups.get(text);
  if (chosen !== undefined && 'hosted' in chosen)
    return findHostedInCluster(cli, chosen.cluster, text);
  const lists = await listAllHostedBackups(cli);
  const found = lists.flatMap(({ config, system, cluster, backups = [], warnings = [] }) => {
    const capabilities = system.capabilities.hosted;
    if (cluster === undefined || capabilities === undefined) return [];
    if (matchHostedBackups(backups, text, undefined).matches.length === 0) return [];
    const hosted = selectHostedBackup({ backups, warnings }, config.name, text, {});
    return [{ config, system, cluster, capabilities, hosted }];
  });
  const [first, ...more] = found;
  if (more.length > 0) {
    throw coreErrors.unknownBackup({
      message: `"${text}" matches backups of several clusters: ${found.map(({ config }) => config.name).join(', ')}.`,
      next: 'Name the cluster with --cluster, or for a restore with --to.',
    });
  }
  const errors = lists.flatMap(({ error }) => error?.message ?? []);
  if (first !== undefined || errors.length === 0) return first;
  throw coreErrors.unknownBackup({
    message: `No backup "${text}" was found, but some platforms did not respond: ${errors.join(' ')}`,
  });
}

/**
 * Returns a hint to look on the platforms for a backup that no backup folder contains. Never fails.
 *
 * @returns undefined if no configured cluster stores its backups on a platform
 */
export async function hostedHint(cli: Cli): Promise<string | undefined> {
  try {
    const { clusters } = await cli.configuration();
    const systems = await cli.services.systems(clusters.map(({ system }) => system));
    const hosting = systems.filter(isHostedByDefault);
    const [first, ...more] = clusters.filter(({ system }) =>
      hosting.some(({ id }) => id === system),
    );
    if (first === undefined) return undefined;
    const also = more.length === 0 ? '' : ` (also ${more.map(({ name }) => name).join(', ')})`;
    return `The platform stores the backups of "${first.name}"${also}. To see them, run "${programCall()} list ${first.name} --platform".`;
  } catch {
    return undefined;
  }
}
