import { shellWord } from '../../../../text/escape';
import { textAt } from '../../../shared/jsonValues';
import { type Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import { VOLUMES } from '../../objects/known';
import { POLICY, volumeOfClaim } from '../resources/volumes';
import type { Step } from '../step';

/**
 * A new volume gets the reclaim policy of its class, so it needs Retain again where the old one had that.
 *
 * @returns what the user has to do for each claim that did not get it
 */
export async function keepRetain(
  cluster: Cluster,
  claims: Iterable<Step>,
): Promise<Map<Step, string>> {
  const patch = { spec: { [POLICY]: 'Retain' } };
  const left = new Map<Step, string>();
  for (const step of claims) {
    const claim = await orRefusal(cluster.get(step));
    const ref = claim instanceof Refusal ? undefined : claim && volumeOfClaim(claim);
    if (ref !== undefined) {
      const located = { ref, resource: VOLUMES };
      if (textAt(await orRefusal(cluster.get(located)), 'spec', POLICY) === 'Retain') continue;
      if (!((await orRefusal(cluster.patch(located, patch))) instanceof Refusal)) continue;
    }
    const command = `kubectl patch pv ${ref?.name ?? 'VOLUME'} -p ${shellWord(JSON.stringify(patch))}`;
    const when = ref ? 'As an administrator' : 'When it has a volume';
    left.set(step, `Its old volume had the policy Retain. ${when}, run: ${command}`);
  }
  return left;
}
