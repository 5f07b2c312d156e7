import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import {
  previousValuesVariable,
  type SecretLookup,
  secretVariable,
} from '../../core/config/secrets';
import { bucketIdOf, type BucketKeys } from '../../core/copies/bucketKeys';
import { coreErrors } from '../../core/errors';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';
import { hasScheduledWork } from '../../core/schedule/scheduledWork';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { findInstalledAgent, type InstalledAgent } from '../../host/environment/installedAgent';
import { readSecretStore } from '../../host/environment/secretStore';
import { editorErrors } from '../editorErrors';
import { keyVariables } from '../secrets/bucketKeyStore';
import { adoptChangedPassphrase } from '../secrets/scheduleSecrets';
import type { Services } from '../services';

type Cluster = Pick<ClusterEntry, 'config' | 'definition'>;
type Clusters = readonly Cluster[];

const needsOf = ({ config, definition }: Cluster) => [
  ...secretNeeds(config, definition),
  ...webhookNeeds(config),
];

const bucketIdsOf = ({ config }: Cluster) =>
  storageAddressesOf(config).flatMap((address) => bucketIdOf(address) ?? []);

/**
 * Returns the stored secrets of clusters as the variables that an agent reads. A variable is not bound to an address, so
 * each use of a name must have the same secret.
 *
 * @throws `editor.secretsDiffer`, `core.cancelled` if a secret is not entered
 */
export async function secretVariables(
  clusters: Clusters,
  lookup: SecretLookup,
): Promise<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const need of clusters.flatMap(needsOf)) {
    if (!('secret' in need.reference)) continue;
    const value = await lookup(need);
    if (value === undefined)
      throw coreErrors.cancelled({ message: `The ${need.title} was not entered.` });
    const name = secretVariable(need.reference.secret);
    if ((variables[name] ??= value) !== value) {
      throw editorErrors.secretsDiffer({
        message: `Different secrets have the name "${need.reference.secret}", but schedules in the background can use only one.`,
      });
    }
    const previousName = previousValuesVariable(name);
    const known = variables[previousName]?.split('\n') ?? [];
    const previous = new Set([...known, ...((await lookup.previous?.(need)) ?? [])]);
    if (previous.size > 0) variables[previousName] = [...previous].join('\n');
  }
  return variables;
}

/** @throws `editor.secretsDiffer`, because the variables apply to all buckets without a profile */
export function bucketVariables(
  clusters: Clusters,
  stored: BucketKeys = {},
): Record<string, string> {
  const all = clusters.flatMap(bucketIdsOf).map((id) => stored[id]);
  const keys = all.find((one) => one !== undefined);
  if (keys === undefined) return {};
  if (all.some((one) => one?.secretAccessKey !== keys.secretAccessKey)) {
    throw editorErrors.secretsDiffer({
      message:
        'The buckets have different keys, but schedules in the background can use only one pair.',
      next: 'Put the keys into profiles in ~/.aws/credentials, and add "profile=NAME" to the address of each bucket.',
    });
  }
  return keyVariables(keys);
}

export interface OutdatedSecrets<C> {
  /** The names of the variables that the agent lacks, or has with another value. */
  variables: string[];
  clusters: C[];
}

/** Compares the editor's secrets with those of the agent of a configuration file. Undefined if there is nothing to update. */
export async function findOutdatedSecrets<C extends Cluster>(
  { machines }: Pick<Services, 'machines'>,
  file: string,
  candidates: readonly C[],
): Promise<OutdatedSecrets<C> | undefined> {
  const { folders, secrets } = machines.local;
  const machine = { userConfigFile: folders.configFile, env: process.env };
  const agent = await findInstalledAgent(file, machine);
  if (agent === undefined) return undefined;
  const buckets = await secrets.buckets.all();
  const variables = new Set<string>();
  const clusters: C[] = [];
  for (const cluster of candidates.filter(({ config }) => config.file === file)) {
    for (const need of needsOf(cluster))
      await adoptChangedPassphrase(secrets, need, agent).catch(() => undefined);
    if (!hasScheduledWork(cluster.config)) continue;
    const names = await outdatedVariables(cluster, agent, secrets.stored, buckets);
    if (names.length > 0) clusters.push(cluster);
    for (const name of names) variables.add(name);
  }
  return clusters.length === 0 ? undefined : { variables: [...variables], clusters };
}

/** Returns the clusters whose stored passphrase was not read as the user wrote it. */
export async function findMisreadPassphrases<C extends Cluster>(
  { machines }: Pick<Services, 'machines'>,
  candidates: readonly C[],
): Promise<C[]> {
  const { store } = await readSecretStore(machines.local.folders.configFile);
  return candidates.filter((cluster) =>
    needsOf(cluster).some(
      ({ opens, reference }) =>
        opens !== undefined &&
        ('env' in reference ? reference.env : secretVariable(reference.secret)) in store.misread,
    ),
  );
}

/** A secret that the agent reads from a file of its own is meant to be another one, so it is not compared. */
export async function outdatedVariables(
  cluster: Cluster,
  agent: InstalledAgent,
  lookup: SecretLookup,
  buckets: BucketKeys = {},
): Promise<string[]> {
  const isOutdated = (name: string, lines: readonly string[], file = `${name}_FILE`) => {
    const own = agent.secrets.get(name)?.split('\n');
    if (own === undefined) return agent.lacks(name, file);
    return lines.some((line) => !own.includes(line));
  };
  const names: string[] = [];
  for (const need of needsOf(cluster)) {
    const value = await lookup(need).catch(() => undefined);
    if (value === undefined) continue;
    const { reference } = need;
    if ('env' in reference) {
      // The environment of a window may be older than the agent's file.
      if (isOutdated(reference.env, [])) names.push(reference.env);
      continue;
    }
    const name = secretVariable(reference.secret);
    if (isOutdated(name, value.split('\n'))) names.push(name);
    const previous = (await lookup.previous?.(need)) ?? [];
    if (previous.length > 0 && isOutdated(previousValuesVariable(name), previous))
      names.push(previousValuesVariable(name));
  }
  for (const keys of bucketIdsOf(cluster).flatMap((id) => buckets[id] ?? [])) {
    for (const [name, value] of Object.entries(keyVariables(keys)))
      if (isOutdated(name, [value], 'AWS_SHARED_CREDENTIALS_FILE')) names.push(name);
  }
  return names;
}
