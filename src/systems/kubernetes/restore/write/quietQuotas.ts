import { isDeepStrictEqual } from 'node:util';
import { objectAt, textAt } from '../../../shared/jsonValues';
import type { Cluster } from '../../cluster/cluster';
import { readAll } from '../../cluster/readAll';
import { waitFor } from '../../cluster/waitFor';
import { pathOf } from '../../objects/paths';
import type { Step } from '../step';

/** How long the controller of quotas gets to learn of an admitted pod. */
const QUIET_MS = 3000;
/** A busy namespace admits pods all the time. */
const MAX_WAIT_SECONDS = 30;

/** Whether it is a quota that limits pods or claims already, and is changed once more when it is finished. */
export function isCountedAgain({ awaitsEnforcement, meanwhile }: Step): boolean {
  return awaitsEnforcement === true && Object.keys(objectAt(meanwhile, 'hard')).length > 0;
}

/**
 * Waits until these quotas have admitted nothing for a while. After a change of a quota, its controller replaces the
 * usage with a count of its own cache (kubernetes pkg/controller/resourcequota). A pod that was just admitted is missing
 * there, so the server would admit one more.
 *
 * @throws `StepError` if they stay busy, or the errors of the connection
 */
export async function waitForQuietQuotas(cluster: Cluster, quotas: readonly Step[]): Promise<void> {
  if (quotas.length === 0) return;
  let before: unknown;
  let since = 0;
  const isQuiet = async () => {
    const asked = performance.now();
    const found = await readAll(cluster, quotas);
    // Each admission writes the quota.
    const versions = quotas.map(({ ref }) =>
      textAt(found.get(pathOf(ref)), 'metadata', 'resourceVersion'),
    );
    if (!isDeepStrictEqual(versions, before)) since = performance.now();
    before = versions;
    return asked - since >= QUIET_MS;
  };
  await waitFor('the quotas were not quiet', isQuiet, MAX_WAIT_SECONDS);
}
