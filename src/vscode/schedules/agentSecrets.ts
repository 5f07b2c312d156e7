import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import { previousValuesVariable, secretVariable } from '../../core/config/secrets';
import type { SecretLookup } from '../../core/config/secrets';
import { bucketIdOf } from '../../core/copies/bucketKeys';
import type { BucketKeys } from '../../core/copies/bucketKeys';
import { coreErrors } from '../../core/errors';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { editorErrors } from '../editorErrors';

type Clusters = readonly Pick<ClusterEntry, 'config' | 'definition'>[];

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
  const needs = clusters.flatMap(({ config, definition }) => [
    ...secretNeeds(config, definition),
    ...webhookNeeds(config),
  ]);
  for (const need of needs) {
    if (!('secret' in need.reference)) continue;
    const value = await lookup(need);
    if (value === undefined)
      throw coreErrors.cancelled({ message: `The ${need.title} was not entered.` });
    const name = secretVariable(need.reference.secret);
    if ((variables[name] ??= value) !== value) {
      throw editorErrors.secretsDiffer({
        message: `Different secrets have the name "${need.reference.secret}", but an agent reads only one.`,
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
  const all = clusters
    .flatMap(({ config }) => storageAddressesOf(config))
    .flatMap((address) => bucketIdOf(address) ?? [])
    .map((id) => stored[id]);
  const keys = all.find((one) => one !== undefined);
  if (keys === undefined) return {};
  if (all.some((one) => one?.secretAccessKey !== keys.secretAccessKey)) {
    throw editorErrors.secretsDiffer({
      message: 'The buckets have different keys, but an agent reads only one pair.',
      next: 'Put the keys into profiles in ~/.aws/credentials, and add "profile=NAME" to the address of each bucket.',
    });
  }
  return { AWS_ACCESS_KEY_ID: keys.accessKeyId, AWS_SECRET_ACCESS_KEY: keys.secretAccessKey };
}
