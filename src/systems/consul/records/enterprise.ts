import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, unlessAccepted } from '../../../core/model/planLines';
import { listText } from '../../../text/figures';
import { tokenSelfSchema } from '../api/apiSchemas';
import { type ConsulClient, unlessDenied } from '../api/client';

/**
 * Returns the blockers for a plan that writes single objects, which are always those of the default namespace and
 * partition. Consul Enterprise would put them into the namespace and the partition of the token.
 */
export async function enterpriseLines(
  client: ConsulClient,
  accept: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<PlanLine[]> {
  const { scopeVariables = [], token, tokenFile } = client.target;
  const options = { purpose: 'show the token in use', signal };
  const self =
    (token ?? tokenFile) === undefined
      ? undefined
      : await unlessDenied(client.json('/v1/acl/token/self', tokenSelfSchema, options));
  const scopes = Object.entries({ namespace: self?.Namespace, partition: self?.Partition }).flatMap(
    ([scope, name]) => (name && name !== 'default' ? `the ${scope} "${name}"` : []),
  );
  return applicableLines(
    scopes.length > 0 &&
      blocker(
        'consul.tokenNamespace',
        `The token belongs to ${listText(scopes)}`,
        'Consul would write the objects there, but they are from the default namespace and partition. Use a token of those.',
      ),
    scopeVariables.length > 0 &&
      blocker(
        'consul.ignoredVariables',
        `Cluster Backup does not use ${listText(scopeVariables)}`,
        'It writes single objects only to the default namespace and partition. To get back a key of another one, read it with "cat" and write it yourself.',
        { acceptable: true },
      ),
  ).map((line) => unlessAccepted(line, accept));
}
