import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { readMountedSecrets } from '../../inventory/readMountedSecrets';
import type { PlanInput, TargetFacts } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { listRunningTasks } from '../../inventory/runningTasks';
import { isRecreatedSecret } from '../../swarm/restore/decideSecretOrConfig';

/** Returns `TargetFacts.secrets`. Only a running task has the value of a secret. */
export async function compareSecrets(
  changes: readonly PlannedChange[],
  input: PlanInput,
  { reached }: LiveTarget,
  context: RunContext,
): Promise<NonNullable<TargetFacts['secrets']>> {
  const { source, target } = input;
  const chosen = new Set(changes.flatMap(({ id, chosen }) => (chosen ? id : [])));
  const recreated = target.definitions.filter(
    ({ id }) => chosen.has(id) && source.secrets[id] && isRecreatedSecret(id, input),
  );
  if (recreated.length === 0) return new Map();
  const tasks = await listRunningTasks(reached, context.signal);
  const { values } = await readMountedSecrets(recreated, tasks, context);
  return new Map(
    [...values].map(([id, value]) => [
      id,
      value.toString('base64') === source.secrets[id] ? 'same' : 'differs',
    ]),
  );
}
