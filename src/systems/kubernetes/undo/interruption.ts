import type { UndoNote } from '../../../core/ports';
import { valueAt } from '../../shared/jsonValues';
import { differingFields } from '../cluster/differences';
import type { Step } from '../restore/step';

const ROLLED_OUT = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps'];

/** Says whether the pods of a workload stop or restart when it is written. */
export function interruptionOf({
  id,
  ref,
  live,
  wanted,
}: Pick<Step, 'id' | 'ref' | 'live' | 'wanted'>): UndoNote {
  if (!ROLLED_OUT.includes(ref.resource) || live === undefined) return {};
  if (valueAt(live, 'spec', 'replicas') === 0) return {};
  if (valueAt(wanted, 'spec', 'replicas') === 0) return { stops: [id] };
  const keepsPods =
    valueAt(wanted, 'spec', 'paused') === true ||
    valueAt(wanted, 'spec', 'updateStrategy', 'type') === 'OnDelete';
  const hasNewPods = differingFields(ref, live, wanted).some(({ path }) =>
    path.startsWith('spec.template.'),
  );
  return hasNewPods && !keepsPods ? { restarts: [id] } : {};
}
