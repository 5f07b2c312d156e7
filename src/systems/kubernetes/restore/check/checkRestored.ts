import { toErrorInfo } from '../../../../core/errors';
import type { ChangeResult } from '../../../../core/model/model';
import type { ProgramAnswer, RestoredAnswer, RunContext } from '../../../../core/ports';
import { truncatedListText } from '../../../../text/figures';
import { isObject, type Json, objectAt } from '../../../shared/jsonValues';
import type { KubernetesClient } from '../../connection/client';
import type { KubernetesObject } from '../../objects/object';
import { pathOf } from '../../objects/paths';
import { Cluster, isBeingDeleted, type Located, Refusal, uidOf } from '../../cluster/cluster';
import { differencesOf, isSame } from '../../cluster/differences';
import { type Found, readAll } from '../../cluster/readAll';
import { isHistory } from '../resources/clusterOwn';
import { isWritten, type Step } from '../step';
import type { Cause } from '../../cluster/causes';
import { findNotReady, readyPodsOf, START_SECONDS, type Watched } from '../../cluster/notReady';
import { defined } from '../../../../core/util/defined';
import { CLAIMS, isCustom } from '../../objects/known';
import { controllerOf, isReady, JOBS, PODS } from '../../objects/pods';
import { hasReadiness, readinessOf } from '../../objects/readiness';
import { endOf } from '../resources/jobs';
import { keepRetain } from './keepRetain';
import { applicableEntries } from '../../../../core/model/sheet';
import type { PlanLine } from '../../../../core/model/plan';
import { NOT_WORKING_CODE, warning } from '../../../../core/model/planLines';
import { noteFilled } from './missingData';

type Finding = Partial<ChangeResult>;

export interface Restored {
  steps: readonly Step[];
  /** The workloads that were stopped for their data, and started again. */
  restarted: readonly Located[];
  /** Why the data of a claim is not back, by ID. */
  missingData: ReadonlyMap<string, string>;
  /** How long a workload may take to start. */
  seconds?: number | undefined;
  reportProgram?: ((answer: ProgramAnswer) => void) | undefined;
}

/** Adds to the results what is gone, differs or does not run. It does not throw, because the restore has happened. */
export async function checkRestored(
  client: KubernetesClient,
  restored: Restored,
  results: readonly ChangeResult[],
  context: RunContext,
): Promise<ChangeResult[]> {
  const existing = new Set(
    results.flatMap(({ id, result }) => (result === 'done' || result === 'left' ? id : [])),
  );
  // Controllers scale and prune the history of a rollout, so those objects are not checked.
  const steps = restored.steps.filter((step) => existing.has(step.id) && !isHistory(step));
  const written = steps.filter(isWritten);
  const cluster = new Cluster(client, context.signal, 'write');
  const byId = new Map(results.map((result) => [result.id, result]));
  const add = (id: string, finding: Finding) => {
    const before = byId.get(id) ?? { id, result: 'left' };
    const joined = (field: 'warning' | 'problem') =>
      applicableEntries([before[field], finding[field]]).join(' ') || undefined;
    const texts = defined({ warning: joined('warning'), problem: joined('problem') });
    byId.set(id, { ...before, ...finding, ...texts });
  };
  for (const [id, problem] of restored.missingData) if (existing.has(id)) add(id, { problem });
  try {
    // This comes first, because controllers react to what was written while the workloads start.
    for (const [id, finding] of await changedMeanwhile(cluster, steps, restored)) add(id, finding);
    const isRefilled = ({ id, isFilled }: Step) =>
      isFilled === true &&
      byId.get(id.replace(/^namespace(\/[^/]+)\/[^/]+/, 'volume$1'))?.result === 'done';
    for (const claim of restored.steps.filter(isRefilled)) await noteFilled(cluster, claim);
    const retained = steps.filter((one) => one.keepsRetain && (isWritten(one) || isRefilled(one)));
    const unbound = await keepRetain(cluster, retained);
    const watched = watchedOf(steps, restored);
    const causes = await findNotReady(cluster, watched, context, true);
    for (const [{ id }, cause] of causes) add(id, findingOf(cause));
    const workloads = watched.filter(({ ref }) => ref.resource !== CLAIMS);
    const live = await readAll(cluster, workloads);
    for (const workload of workloads) {
      const answer = answerOf(causes.get(workload), live.get(pathOf(workload.ref)));
      if (answer) restored.reportProgram?.({ id: workload.id, ...answer });
    }
    // Some classes make a volume only for a pod.
    for (const [{ id }, text] of await keepRetain(cluster, unbound.keys()))
      add(id, { warning: text });
    context.progress({ phase: 'Comparing the cluster with the backup' });
    const found = await readAll(cluster, written);
    for (const step of written)
      add(step.id, compareRestored(step, found.get(pathOf(step.ref))) ?? {});
  } catch (error) {
    const text = `Not checked afterwards. ${toErrorInfo(error).message}`;
    for (const { id, ref } of written)
      add(id, hasReadiness(ref) ? { problem: text } : { difference: text });
  }
  return [...byId.values()];
}

function watchedOf(steps: readonly Step[], restored: Restored): (Watched & { id: string })[] {
  const { restarted, seconds = START_SECONDS } = restored;
  const ownPods = new Map<unknown, number>();
  for (const { ref, object } of restored.steps) {
    const { uid } = controllerOf(object);
    if (ref.resource === PODS.id && isReady(object)) ownPods.set(uid, (ownPods.get(uid) ?? 0) + 1);
  }
  const others = new Map(restarted.map((one) => [pathOf(one.ref), one]));
  const watched = steps.flatMap((step) => {
    const { id, ref, resource, object } = step;
    const isRestarted = others.delete(pathOf(ref));
    const hasJustStarted =
      isRestarted || (isWritten(step) && step.needs.some(({ isFilled }) => isFilled));
    const common = { id, ref, resource, seconds, hasJustStarted };
    const pods = isCustom(resource) ? ownPods.get(uidOf(object)) : undefined;
    if (pods !== undefined) return { ...common, pods };
    // A Job that had failed is restored as failed, and one that is kept may have failed since.
    const isJob = ref.resource === JOBS.id;
    if (!hasReadiness(ref) || (isJob && (endOf(object) || !isWritten(step)))) return [];
    const ready = readyPodsOf(object);
    const hasStatus = ['observedGeneration', 'phase'].some(
      (key) => key in objectAt(object, 'status'),
    );
    const wasDegraded = !isJob && hasStatus && readinessOf(ref, object)?.isReady === false;
    return { ...common, hadPods: ready > 0, enoughPods: wasDegraded ? ready : undefined };
  });
  return [
    ...watched,
    ...[...others].map(([id, one]) => ({ ...one, id, seconds, hasJustStarted: true })),
  ];
}

/** Returns undefined for a workload that is not meant to have pods. */
function answerOf(cause: Cause | undefined, live: Found): RestoredAnswer | undefined {
  if (cause?.isIntended) return undefined;
  if (cause) return { works: findingOf(cause).problem ? 'no' : 'unknown', text: cause.text };
  if (live instanceof Refusal) return { works: 'unknown', text: `${live.message}.` };
  return live && readyPodsOf(live) > 0 ? { works: 'yes', text: 'It is ready.' } : undefined;
}

function findingOf({ text, isIntended, isStarting, isTolerated }: Cause): Finding {
  if (isIntended || isStarting) return { warning: text };
  return isTolerated
    ? { warning: `${text} It had no more ready pods in the backup.` }
    : { problem: text };
}

/** For a plan with nothing to write: a second run of a restore must not look better than the first. */
export async function notRunningLines(
  cluster: Cluster,
  steps: readonly Step[],
  context: RunContext,
): Promise<PlanLine[]> {
  const existing = steps.filter((step) => step.action === 'leave' && !isHistory(step));
  const watched = watchedOf(existing, { steps, restarted: [], missingData: new Map(), seconds: 0 });
  return [...(await findNotReady(cluster, watched, context, true))].flatMap(([{ id }, cause]) =>
    findingOf(cause).problem === undefined
      ? []
      : warning(NOT_WORKING_CODE, `${id} is not working`, cause.text),
  );
}

/** Compares a written object with the backup. What a program has written since is only a warning. */
export function compareRestored(
  {
    ref,
    wanted,
    patched,
    written,
  }: Pick<Step, 'ref' | 'wanted' | 'patched'> & Pick<Located, 'written'>,
  found: Found,
): Finding | undefined {
  if (found instanceof Refusal) return { difference: `Not checked afterwards: ${found.message}.` };
  if (found === undefined || isBeingDeleted(found)) {
    return ref.resource === 'jobs.batch'
      ? { message: 'The cluster has deleted it since, as it does with old Jobs.' }
      : { difference: 'It was restored, but has been deleted since.' };
  }
  const differencesIn = (object: KubernetesObject) =>
    differencesOf(
      ref,
      withoutAdditions(object, wanted) as KubernetesObject,
      wanted,
      patched !== undefined,
    );
  const differences = differencesIn(found);
  if (differences.length === 0) return undefined;
  const text = `Differs from the backup: ${truncatedListText(differences, 3)}.`;
  // A field that a webhook changes was never stored as we wrote it.
  const atOurWrites = written?.map(differencesIn) ?? [];
  return differences.some((field) => atOurWrites.every((fields) => fields.includes(field)))
    ? { difference: text }
    : { warning: `${text} A program has changed it since.` };
}

/** Finds the objects that needed no write, but were changed while the others were written. */
async function changedMeanwhile(
  cluster: Cluster,
  steps: readonly Step[],
  { restarted }: Restored,
): Promise<Map<string, Finding>> {
  const held = new Set(restarted.map(({ ref }) => pathOf(ref)));
  const equal = steps.filter(
    ({ action, ref, live, wanted }) =>
      action === 'leave' && !held.has(pathOf(ref)) && live && isSame(ref, live, wanted),
  );
  const found = await readAll(cluster, equal);
  return new Map(
    equal.flatMap(({ id, ref, wanted }): [string, Finding][] => {
      const now = found.get(pathOf(ref));
      if (now instanceof Refusal)
        return [[id, { difference: `Not checked afterwards: ${now.message}.` }]];
      if (now === undefined ? ref.resource === JOBS.id : isSame(ref, now, wanted)) return [];
      return [[id, { difference: `It was ${now ? 'changed' : 'deleted'} during the restore.` }]];
    }),
  );
}

/** The cluster adds defaults, addresses, tokens and annotations, so only the written fields are compared. */
function withoutAdditions(live: Json | undefined, wanted: Json | undefined): Json | undefined {
  if (Array.isArray(live) && Array.isArray(wanted)) {
    return live.slice(0, wanted.length).map((one, at) => withoutAdditions(one, wanted[at]) ?? null);
  }
  if (!isObject(live) || !isObject(wanted)) return live;
  const kept = Object.entries(live).filter(([key]) => Object.hasOwn(wanted, key));
  return Object.fromEntries(
    kept.map(([key, value]) => [key, withoutAdditions(value, wanted[key]) ?? null]),
  );
}
