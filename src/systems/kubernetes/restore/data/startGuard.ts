import { endsMark } from '../../../../core/operations/replace/marks';
import type { PlanLine } from '../../../../core/model/plan';
import { applicableLines, warning } from '../../../../core/model/planLines';
import type { PlannedData } from '../../../../core/ports';
import { truncatedListText } from '../../../../text/figures';
import { pathOf } from '../../objects/paths';
import { type Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import { endOf } from '../resources/jobs';
import { isWritten, note, refuse, type Step } from '../step';
import { wantedPlaces } from '../../data/site/claimUsers';
import type { NamespaceRecords } from '../../data/site/records';
import { volumeId } from '../../archive/storedData';
import { asHeld, isHalfFilled, isHeld } from '../../objects/marks';
import { CLAIM_RESOURCE, CLAIMS, VOLUMES } from '../../objects/known';
import { isBound } from '../../data/chosenClaims';
import { claimOfVolume } from '../resources/volumes';
import { textAt } from '../../../shared/jsonValues';

const UNKNOWN_CODE = 'marksUnknown';
const WAY_OUT = 'Restore that volume too, and replace it.';

/** The claims on which a pod starts when this step is written. */
export function startedPlaces(step: Step): string[] {
  const starts =
    isWritten(step) && !isHeld(step.wanted) && endOf(step.status && step.wanted) === undefined;
  return starts ? wantedPlaces(step.wanted) : [];
}

/** The claim that gets a disk when this step is written. Pods that wait for the claim then start. */
function boundPlace(step: Step): string | undefined {
  const { ref, live, wanted } = step;
  if (!isWritten(step)) return undefined;
  const isBinding =
    ref.resource === CLAIMS
      ? !isBound(live)
      : ref.resource === VOLUMES.id && textAt(live, 'status', 'phase') !== 'Bound';
  const claim = ref.resource === CLAIMS ? ref : claimOfVolume(wanted);
  return isBinding && claim
    ? volumeId({ namespace: claim.namespace ?? '', claim: claim.name })
    : undefined;
}

/**
 * Keeps held workloads stopped when they are written, and refuses the other steps that would start a pod on a claim
 * that stays half restored.
 */
export async function guardStarts(
  cluster: Cluster,
  store: NamespaceRecords,
  steps: readonly Step[],
  { places, users }: Omit<PlannedData, 'records'>,
): Promise<PlannedData> {
  const using = steps.filter((step) => startedPlaces(step).length > 0);
  const bound = steps.flatMap((step) => boundPlace(step) ?? []);
  for (const step of steps.filter(isWritten)) {
    const isUser = users.some(({ id }) => id === pathOf(step.ref));
    if (!isUser && !(step.live && isHeld(step.live))) continue;
    step.wanted = asHeld(step.wanted);
    if (!isUser) note(step, 'An unfinished restore has stopped it, and it stays stopped.');
  }
  const namespaces = new Set([
    ...using.map(({ ref }) => ref.namespace ?? ''),
    ...[...places.map(({ id }) => id), ...bound].map((id) => id.split('/')[1] ?? ''),
  ]);
  if (namespaces.size === 0) return { places, users, records: [] };
  const { records, denied } = await store.find(cluster.signal, [...namespaces]);
  const unknown = new Map(denied.map((name) => [name, 'this user may not list ConfigMaps']));
  const marks = records.flatMap((record) => record.marks);
  for (const namespace of namespaces) {
    const claims = await orRefusal(cluster.list(CLAIM_RESOURCE, namespace, isHalfFilled));
    if (claims instanceof Refusal) unknown.set(namespace, claims.message);
    else
      marks.push(
        ...claims.map(({ metadata }) => ({ id: volumeId({ namespace, claim: metadata.name }) })),
      );
  }
  const staying = marks.filter((mark) => !mark.letsUsersRun && !endsMark(places, mark));
  for (const step of using) {
    const mark = staying.find(({ id }) => startedPlaces(step).includes(id));
    const because = unknown.get(step.ref.namespace ?? '');
    if (because !== undefined) {
      const text = `It is not known whether its claims are half restored, because ${because}.`;
      step.code = UNKNOWN_CODE;
      note(step, text);
    }
    if (mark === undefined) continue;
    step.acceptable = false;
    refuse(
      step,
      'halfRestored',
      `It would start on ${mark.id}, whose restore is unfinished. ${WAY_OUT}`,
    );
  }
  for (const step of steps) {
    const id = boundPlace(step);
    if (id === undefined || !staying.some((mark) => mark.id === id)) continue;
    step.acceptable = false;
    refuse(
      step,
      'halfRestored',
      `Pods could then start on ${id}, whose restore is unfinished. ${WAY_OUT}`,
    );
  }
  return { places, users, records };
}

export function unknownMarkLines(steps: readonly Step[]): PlanLine[] {
  const ids = steps.flatMap(({ id, code }) => (code === UNKNOWN_CODE ? id : []));
  return applicableLines(
    ids.length > 0 &&
      warning(
        'kubernetes.marksUnknown',
        'It is not known whether an earlier restore of the claims is unfinished',
        `If it is, ${truncatedListText(ids)} would start on half-restored files. To have that checked, allow this user to list ConfigMaps and claims.`,
      ),
  );
}
