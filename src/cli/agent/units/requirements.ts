import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readConfigText } from '../../../app/config/configFiles';
import { userFolders } from '../../../app/environment/userFolders';
import { configErrors } from '../../../core/config/configErrors';
import { parseConfig } from '../../../core/config/parse';
import type { ClusterConfig } from '../../../core/config/parse';
import { locationText, parseCopyAddress } from '../../../core/copies/copyAddress';
import type { CopyAddress } from '../../../core/copies/copyAddress';
import { secretVariable } from '../../../core/config/secrets';
import { secretNeeds, webhookNeeds } from '../../../core/config/secretNeeds';
import type { SystemDefinition } from '../../../core/ports';
import { isLoopback } from '../../../network/loopback';
import { listText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';

/** A secret that the agent's service must be given. */
export interface RequiredSecret {
  /** The environment variable with the secret. Alternatively, `<variable>_FILE` names a file that contains it. */
  variable: string;
  /** A description for the user. */
  title: string;
  /** The variable and description to use in an environment file, if they differ. */
  inEnvironmentFile?: { variable: string; title: string };
}

/** What the agent requires on the machine where it runs, according to its configuration. */
export interface AgentRequirements {
  /** The names of the clusters with a policy. */
  clusters: string[];
  /** The folders that the agent writes to: backup folders and copy locations. */
  backupFolders: string[];
  /** The certificate and key files that the agent reads, including duplicates. */
  files: string[];
  secrets: RequiredSecret[];
  /** What each cluster requires that a container does not have. */
  hostOnly: string[];
}

/**
 * Returns the requirements of the clusters with a policy. If no cluster has one yet, returns those of all clusters.
 *
 * @param clusters as the agent will read them, because paths depend on where it runs
 */
export function agentRequirements(
  clusters: readonly ClusterConfig[],
  systems: readonly SystemDefinition[],
): AgentRequirements {
  const withPolicy = clusters.filter((cluster) => cluster.policy !== undefined);
  const relevantClusters = withPolicy.length > 0 ? withPolicy : clusters;
  const secrets = new Map<string, RequiredSecret>();
  const files: string[] = [];
  for (const cluster of relevantClusters) {
    const system = systems.find(({ id }) => id === cluster.system);
    if (system === undefined) continue;
    files.push(...keyAndCertificatePaths(cluster, system));
    for (const { reference, title } of [
      ...secretNeeds(cluster, system),
      ...webhookNeeds(cluster),
    ]) {
      const variable = 'env' in reference ? reference.env : secretVariable(reference.secret);
      if (!secrets.has(variable)) secrets.set(variable, { variable, title });
    }
  }
  const locations = relevantClusters.flatMap(copyLocations);
  const folders = locations.flatMap((location) =>
    location.kind === 'folder' ? location.path : [],
  );
  return {
    clusters: withPolicy.map(({ name }) => name),
    backupFolders: [
      ...new Set([...relevantClusters.map(({ backupFolder }) => backupFolder), ...folders]),
    ],
    files,
    secrets: [...secrets.values(), ...bucketSecrets(locations)],
    hostOnly: relevantClusters.flatMap((cluster) =>
      hostOnlyRequirements(cluster).map((requirement) => `${cluster.name}: ${requirement}`),
    ),
  };
}

function copyLocations({ policy }: ClusterConfig): (CopyAddress & { to: string })[] {
  return (policy?.copies ?? []).flatMap(({ to }) => {
    const address = parseCopyAddress(to);
    return typeof address === 'string' ? [] : { ...address, to };
  });
}

/**
 * Returns the credentials for all buckets. The AWS client reads them from variables, or from one file with a section
 * per profile.
 */
function bucketSecrets(locations: readonly (CopyAddress & { to: string })[]): RequiredSecret[] {
  const buckets = locations.filter((location) => location.kind === 's3');
  if (buckets.length === 0) return [];
  const title = `keys for copies at ${listText([...new Set(buckets.map(({ to }) => locationText(to)))])}`;
  const profiles = [...new Set(buckets.map(({ options }) => options.profile ?? 'default'))];
  const file = `AWS credentials file (${profiles.map((one) => `[${one}]`).join(', ')}) with the ${title}`;
  const hasProfile = buckets.some(({ options }) => options.profile !== undefined);
  return [
    {
      variable: 'AWS_SHARED_CREDENTIALS',
      title: file,
      inEnvironmentFile: hasProfile
        ? { variable: 'AWS_SHARED_CREDENTIALS_FILE', title: `path of an ${file}` }
        : { variable: 'AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY', title },
    },
  ];
}

function keyAndCertificatePaths(
  { connection, encryption }: ClusterConfig,
  system: SystemDefinition,
): string[] {
  const keys =
    typeof encryption === 'object' && 'publicKeys' in encryption
      ? [...encryption.publicKeys, encryption.privateKeyFile]
      : [];
  const values = system.pathFields.flatMap((field) => {
    const [list = '', inner] = field.split('[].');
    const value = connection[list];
    if (inner === undefined) return [value];
    return Array.isArray(value) ? value.map((each: Record<string, unknown>) => each[inner]) : [];
  });
  return [...values, ...keys].filter((path) => typeof path === 'string');
}

/** The connection fields that give a cluster's address. Without any of them, systems connect to the local machine. */
const ADDRESS_FIELDS = ['address', 'host', 'context', 'clientBundle'];

/**
 * Describes, for the user, what a cluster uses that exists on the host but not in a container: programs of hooks,
 * sockets and loopback addresses.
 */
export function hostOnlyRequirements(cluster: ClusterConfig): string[] {
  const { connection, policy = {} } = cluster;
  const remotes = copyLocations(cluster).filter(({ kind }) => kind === 'rclone');
  const hooks = [...(policy.before ?? []), ...(policy.after ?? []), ...(policy.notices ?? [])];
  const programs = hooks.flatMap((hook) => ('command' in hook ? [hook.command[0] ?? ''] : []));
  const values = nestedStrings(connection);
  const hasAddress =
    ADDRESS_FIELDS.some((field) => connection[field] !== undefined) ||
    values.some((value) => URL.canParse(value) && !isLoopbackUrl(value));
  return [
    ...[...new Set(programs)].map((program) => `the program of a hook, ${program}`),
    ...remotes.map(({ to }) => `the program rclone and its configuration, for copies at ${to}`),
    ...values.filter(isSocket).map((value) => `the socket ${value}`),
    ...values
      .filter(isLoopbackUrl)
      .map((value) => `the address ${value}, which means the container itself when used inside it`),
    ...(hasAddress
      ? []
      : [
          'a server on the same machine, because the configuration has no address for this cluster',
        ]),
  ];
}

function nestedStrings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null
    ? Object.values(value).flatMap(nestedStrings)
    : [];
}

const isSocket = (value: string) => /^(unix|npipe):/.test(value) || /^\/.*\.sock$/.test(value);

function isLoopbackUrl(value: string): boolean {
  return URL.canParse(value) && isLoopback(new URL(value).hostname);
}

/** The configuration as another user's agent reads it: `~` and the default folders are that user's. */
export interface UserSetup {
  clusters: readonly ClusterConfig[];
  /** The folders of the activity log and the state. */
  folders: string[];
  /** The value for `CLUSTER_BACKUP_HOME`, if the user has no home folder. */
  serviceHome: string | undefined;
}

const SERVICE_HOME = '/var/lib/cluster-backup';

/**
 * Reads the configuration as another user's agent would, and returns that user's folders. A service has no login
 * environment, so these are the XDG defaults.
 *
 * @throws `cli.usage` if the user does not exist, `config.unreadable`
 */
export async function readUserSetup(cli: Cli, user: string): Promise<UserSetup> {
  const userHome = await findHomeFolder(user);
  // System accounts often have "/nonexistent" or "/".
  const serviceHome = userHome === '/' || !existsSync(userHome) ? SERVICE_HOME : undefined;
  const home = serviceHome ?? userHome;
  const [{ file }, systems] = await Promise.all([cli.configuration(), cli.services.systems()]);
  const text = await requireConfigText(file);
  const data = join(home, '.local/share/cluster-backup');
  const ownHome = cli.terminal.env.CLUSTER_BACKUP_HOME || serviceHome;
  const { backupFolder, activities, state } = ownHome
    ? userFolders({ CLUSTER_BACKUP_HOME: ownHome })
    : {
        backupFolder: join(data, 'vault'),
        activities: join(home, '.local/state/cluster-backup/activities'),
        state: join(data, 'state'),
      };
  const { clusters } = parseConfig(text, file, {
    systems,
    defaultBackupFolder: backupFolder,
    home,
  });
  return { clusters, folders: [activities, state], serviceHome };
}

/**
 * Reads the configuration file in whichever encoding it was saved.
 *
 * @throws `config.unreadable`, `config.tooLarge`
 */
export async function requireConfigText(file: string): Promise<string> {
  const decoded = await readConfigText(file);
  if (decoded !== undefined) return decoded.text;
  throw configErrors.unreadable({ message: `The configuration file ${file} no longer exists.` });
}

/** Uses `getent`, which finds both local users and those of a directory service. */
async function findHomeFolder(user: string): Promise<string> {
  const entry = await promisify(execFile)('getent', ['passwd', '--', user]).then(
    ({ stdout }) => stdout.trim().split(':'),
    () => [],
  );
  const home = entry[5];
  if (home !== undefined && home !== '') return home;
  throw cliErrors.usage({
    message: `There is no user "${user}" with a home folder on this machine.`,
    next: 'Create the user first, or print the unit on the machine where the agent will run.',
  });
}
