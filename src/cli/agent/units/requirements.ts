import { dirname, resolve } from 'node:path';
import type { ClusterConfig } from '../../../core/config/parse';
import { type CopyAddress, locationText, parseCopyAddress } from '../../../core/copies/copyAddress';
import { type SecretNeed, secretVariable } from '../../../core/config/secrets';
import { secretNeeds, webhookNeeds } from '../../../core/config/secretNeeds';
import type { PodRole, SystemDefinition } from '../../../core/ports';
import { hasScheduledWork } from '../../../core/schedule/scheduledWork';
import { isLoopback } from '../../../host/network/loopback';
import { listText } from '../../../text/figures';
import { type ShellVariables, shellVariablesOf } from './shellVariables';
import { incrementalSettingsIn } from '../../../core/incremental/settings';
import { storageAddressesOf } from '../../../core/recovery/repositorySteps';
import type { Environment } from '../../../core/util/environment';

const BUCKET_SECRET = 'AWS_SHARED_CREDENTIALS';
const BUCKET_KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'];

/** A secret that the agent's service must be given. */
export interface RequiredSecret {
  /** The environment variable with the secret. Alternatively, `<variable>_FILE` names a file that contains it. */
  variable: string;
  /** A description for the user. */
  title: string;
  /** The variable and description to use in an environment file, if they differ. */
  inEnvironmentFile?: { variable: string; title: string };
  /** It may also come from the user's own files, or from a role of the machine. */
  isOptional?: boolean;
  /** Set for a passphrase. New backups are encrypted with it, so a typo would not fail. */
  opens?: SecretNeed['opens'];
  /** Only clusters without scheduled work use it, so the schedules can start without it. */
  isUnscheduled?: true;
}

/** What the agent requires on the machine where it runs, according to its configuration. */
export interface AgentRequirements {
  /** The names of the clusters with a policy. */
  clusters: string[];
  backupFolders: string[];
  /** The locations for copies that are folders. */
  copyFolders: string[];
  usesRclone: boolean;
  usesRestic: boolean;
  hasHookCommands: boolean;
  /** The configuration itself contains the address of a webhook, which may be a secret. */
  hasWebhookAddress: boolean;
  /** A scheduled rehearsal needs all the rights of root. */
  rehearsesAsRoot: boolean;
  /** A scheduled rehearsal needs no more than namespaces, to isolate its server. */
  isolatesRehearsals: boolean;
  /** A login may run programs that write to the user's home folder. */
  writesHome: boolean;
  /** The clusters that the agent reaches with the service account of its pod. */
  podClusters: string[];
  podRoles: PodRole[];
  ownVolumeAnnotations: Record<string, string>;
  shell: ShellVariables;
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
 * @param env of the shell
 */
export function agentRequirements(
  clusters: readonly ClusterConfig[],
  systems: readonly SystemDefinition[],
  env: Environment,
): AgentRequirements {
  const withPolicy = clusters.filter((cluster) => cluster.policy !== undefined);
  const relevantClusters = withPolicy.length > 0 ? withPolicy : clusters;
  const secrets = new Map<string, RequiredSecret>();
  const files: string[] = [];
  const usedSystems = new Set<SystemDefinition>();
  let rehearsesAsRoot = false;
  let isolatesRehearsals = false;
  for (const cluster of relevantClusters) {
    const system = systems.find(({ id }) => id === cluster.system);
    if (system === undefined) continue;
    usedSystems.add(system);
    const { rehearse } = cluster.policy ?? {};
    // A weekly rehearsal of databases is the default, and must not cost the unit its restrictions.
    const hasDatabases = system.loadDatabases !== undefined && !!cluster.connection['databases'];
    if (rehearse && rehearse.host === undefined && system.rehearsalNeedsRoot && !hasDatabases)
      rehearsesAsRoot = true;
    if (rehearse && system.rehearsalUsesNamespaces) isolatesRehearsals = true;
    files.push(...keyAndCertificatePaths(cluster, system));
    for (const path of mailCaFiles(cluster))
      if (!isInHome(path)) files.push(resolve(dirname(cluster.file), path));
    for (const { reference, title, opens } of [
      ...secretNeeds(cluster, system),
      ...webhookNeeds(cluster),
    ]) {
      const variable = 'env' in reference ? reference.env : secretVariable(reference.secret);
      if (secrets.has(variable) && !secrets.get(variable)?.isUnscheduled) continue;
      secrets.set(variable, {
        variable,
        title,
        ...(opens && { opens }),
        ...(!hasScheduledWork(cluster) && { isUnscheduled: true }),
      });
    }
  }
  const locations = relevantClusters.flatMap(storageOf);
  const folders = locations.flatMap((location) =>
    location.kind === 'folder' ? location.path : [],
  );
  const kinds = locations.map(({ kind }) => kind);
  const used = { systems: [...usedSystems], locations: kinds, secrets: [...secrets.keys()] };
  const shell = shellVariablesOf(env, used);
  const addressesInShell = ({ system }: ClusterConfig) =>
    (systems.find(({ id }) => id === system)?.addressVariables ?? []).flatMap(
      (name) => shell.settings[name] ?? [],
    );
  const serviceNeeds = ({ system, connection }: ClusterConfig) =>
    systems.find(({ id }) => id === system)?.serviceNeeds?.(connection);
  return {
    clusters: withPolicy.map(({ name }) => name),
    backupFolders: [...new Set(relevantClusters.map(({ backupFolder }) => backupFolder))],
    copyFolders: [...new Set(folders)],
    usesRclone: kinds.includes('rclone'),
    usesRestic: relevantClusters.some(({ connection }) => incrementalSettingsIn(connection)),
    hasHookCommands: relevantClusters.flatMap(hooksOf).some((hook) => 'command' in hook),
    hasWebhookAddress:
      clusters.some(({ policy }) => typeof policy?.heartbeat === 'string') ||
      clusters
        .flatMap(hooksOf)
        .some((hook) => 'webhook' in hook && typeof hook.webhook === 'string'),
    rehearsesAsRoot,
    isolatesRehearsals,
    writesHome: relevantClusters.some((cluster) => serviceNeeds(cluster)?.writesHome),
    podClusters: relevantClusters
      .filter((cluster) => serviceNeeds(cluster)?.podRoles)
      .map(({ name }) => name),
    podRoles: relevantClusters.flatMap((cluster) => serviceNeeds(cluster)?.podRoles ?? []),
    ownVolumeAnnotations: Object.fromEntries(
      clusters.flatMap((cluster) =>
        Object.entries(serviceNeeds(cluster)?.ownVolumeAnnotations ?? {}),
      ),
    ),
    shell,
    files,
    secrets: [...secrets.values(), ...bucketSecrets(locations, shell)],
    hostOnly: relevantClusters.flatMap((cluster) =>
      hostOnlyRequirements(cluster, addressesInShell(cluster), serviceNeeds(cluster)?.hostOnly).map(
        (requirement) => `${cluster.name}: ${requirement}`,
      ),
    ),
  };
}

/** Whether a variable of the shell has one of the required secrets, or names its file. */
export function isAmongSecrets(name: string, { secrets }: AgentRequirements): boolean {
  const variable = BUCKET_KEYS.includes(name) ? BUCKET_SECRET : name.replace(/_FILE$/, '');
  return secrets.some((one) => one.variable === variable);
}

/** Returns the secrets that are neither credentials nor in a file that the shell names. */
export function environmentFileSecrets(
  needs: AgentRequirements,
  credentials: boolean,
): RequiredSecret[] {
  const { paths, secret } = needs.shell;
  const required = (credentials ? [] : needs.secrets)
    .filter(({ variable, isOptional }) => isOptional === false || !(`${variable}_FILE` in paths))
    .map((one) => ({ ...one, ...one.inEnvironmentFile }));
  const listed = required.flatMap(({ variable }) => variable.split(', '));
  const others = secret.filter(
    (name) => !listed.includes(name) && !(credentials && isAmongSecrets(name, needs)),
  );
  return [...required, ...others.map((variable) => ({ variable, title: 'as in this shell' }))];
}

function hooksOf({ policy = {} }: ClusterConfig) {
  return [...(policy.before ?? []), ...(policy.after ?? []), ...(policy.notices ?? [])];
}

const mailCaFiles = (cluster: ClusterConfig) =>
  hooksOf(cluster).flatMap((hook) => ('mail' in hook ? (hook.caFile ?? []) : []));

const isInHome = (path: string) => path.startsWith('~');

type Storage = CopyAddress & { to: string; isCopy: boolean };

function storageOf(cluster: ClusterConfig): Storage[] {
  const bucket = incrementalSettingsIn(cluster.connection)?.bucket;
  return storageAddressesOf(cluster).flatMap((to) => {
    const address = parseCopyAddress(to);
    return typeof address === 'string' ? [] : { ...address, to, isCopy: to !== bucket };
  });
}

/**
 * Returns the credentials for all buckets. The AWS client reads them from variables, or from one file with a section
 * per profile.
 */
function bucketSecrets(locations: readonly Storage[], shell: ShellVariables): RequiredSecret[] {
  const buckets = locations.filter((location) => location.kind === 's3');
  if (buckets.length === 0) return [];
  const stored = buckets.every(({ isCopy }) => isCopy) ? 'copies' : 'the data';
  const title = `keys for ${stored} at ${listText([...new Set(buckets.map(({ to }) => locationText(to)))])}`;
  const { AWS_PROFILE: profile = 'default' } = shell.settings;
  const profiles = [...new Set(buckets.map(({ options }) => options.profile ?? profile))];
  const file = `AWS credentials file (${profiles.map((one) => `[${one}]`).join(', ')}) with the ${title}`;
  const hasKeys = shell.secret.some((name) => BUCKET_KEYS.includes(name));
  // Keys in the environment take precedence over AWS_PROFILE, but not over the profile of an address.
  const hasProfile =
    buckets.some(({ options }) => options.profile !== undefined) ||
    (profile !== 'default' && !hasKeys);
  return [
    {
      variable: BUCKET_SECRET,
      title: file,
      isOptional: !hasKeys,
      inEnvironmentFile: hasProfile
        ? { variable: 'AWS_SHARED_CREDENTIALS_FILE', title: `path of an ${file}` }
        : { variable: BUCKET_KEYS.join(', '), title },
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
 *
 * @param inShell the addresses that apply if the configuration has none
 * @param ofType what the cluster type says its connection lacks, in place of a guess about its address
 */
function hostOnlyRequirements(
  cluster: ClusterConfig,
  inShell: readonly string[],
  ofType: string[] | undefined,
): string[] {
  // The address of a bucket is not that of the cluster.
  const { incremental: _, ...connection } = cluster.connection;
  const remotes = storageOf(cluster).filter(({ kind }) => kind === 'rclone');
  const programs = hooksOf(cluster).flatMap((hook) =>
    'command' in hook ? [hook.command[0] ?? ''] : [],
  );
  const isConfigured = ADDRESS_FIELDS.some((field) => connection[field] !== undefined);
  const values = [...nestedStrings(connection), ...(isConfigured ? [] : inShell)];
  const hasAddress =
    ofType !== undefined ||
    isConfigured ||
    inShell.length > 0 ||
    values.some((value) => URL.canParse(value) && !isLoopbackUrl(value));
  return [
    ...[...new Set(programs)].map((program) => `the program of a hook, ${program}`),
    ...remotes.map(({ to }) => `the program rclone and its configuration, for copies at ${to}`),
    ...mailCaFiles(cluster)
      .filter(isInHome)
      .map((path) => `the file ${path}`),
    ...(ofType ?? []),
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
