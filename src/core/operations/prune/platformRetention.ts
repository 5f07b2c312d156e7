import { coreErrors } from '../../errors';
import type {
  HostedRetention,
  RunContext,
  RetentionPlan,
  RetentionSettings,
  ClusterDependencies,
} from '../../ports';
import { defined } from '../../util/defined';
import { withClusterLock } from '../interruptedRuns';
import { assertPlanUnchanged } from '../planGuards';

/**
 * Plans a confirmed change of the retention again, and sends it once.
 *
 * @throws `core.planChanged` if the settings have changed, or a backup would be deleted that the plan did not list;
 *   `core.badRetention` if the plan has blockers
 */
export function writeRetention(
  deps: ClusterDependencies,
  plan: RetentionPlan,
  context: RunContext,
): Promise<RetentionSettings> {
  return withClusterLock(deps, 'retention', context, async (c) => {
    c.progress({ phase: 'Checking the plan' });
    const retention = await hostedRetentionOf(deps);
    const now = await retention.plan(plan.change, c);
    assertPlanUnchanged({ cluster: deps.name, items: plan.items }, now.items);
    assertValidRetention(now);
    if (now.fingerprint !== plan.fingerprint || now.request !== plan.request) {
      throw coreErrors.planChanged({
        message: `The retention settings of "${deps.name}" have changed since the plan was made. Nothing was sent.`,
      });
    }
    c.progress({ phase: 'Sending the settings' });
    return retention.write(plan, c);
  });
}

/** @throws `core.badRetention` if the plan has blockers */
export function assertValidRetention({ change, items }: RetentionPlan): void {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return;
  const reasons = blockers.map(({ title }) => title).join('; ');
  throw coreErrors.badRetention({
    message: `The retention settings for ${change.kind} were not changed: ${reasons}.`,
    ...defined({ next: blockers[0]?.advice ?? blockers[0]?.detail }),
  });
}

/**
 * Returns the platform's retention settings.
 * @throws `core.unsupported`
 */
export async function hostedRetentionOf({
  adapter,
  definition,
}: ClusterDependencies): Promise<HostedRetention> {
  const { retention } = definition.capabilities;
  if (retention !== undefined) return retention.open(adapter.connections);
  throw coreErrors.unsupported({
    message: `${definition.title} has no retention settings that can be read or changed.`,
  });
}
