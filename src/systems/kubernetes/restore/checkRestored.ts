import { toErrorInfo } from '../../../core/errors';
import type { ChangeResult } from '../../../core/model';
import type { RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { isObject } from '../../shared/jsonValues';
import type { Json } from '../../shared/jsonValues';
import type { KubernetesClient } from '../connection/client';
import type { KubernetesObject } from '../objects/object';
import { pathOf } from '../objects/paths';
import { Cluster, isBeingDeleted, Refusal } from '../cluster/cluster';
import { differencesOf } from '../cluster/differences';
import { readAll } from './planning';
import type { Found } from './planning';
import { isHistory } from './resources/clusterOwn';
import { isWritten } from './step';
import type { Step } from './step';
import { findNotReady } from './notReady';

type Finding = Partial<ChangeResult>;

/** Adds to the results what is gone, differs or is not ready. It does not throw, because the restore has happened. */
export async function checkRestored(
  client: KubernetesClient,
  planned: readonly Step[],
  results: readonly ChangeResult[],
  context: RunContext,
): Promise<ChangeResult[]> {
  const existing = new Set(
    results.flatMap(({ id, result }) => (result === 'done' || result === 'left' ? id : [])),
  );
  // Controllers scale and prune the history of a rollout, so those objects are not checked.
  const steps = planned.filter((step) => existing.has(step.id) && !isHistory(step));
  const written = steps.filter(isWritten);
  const cluster = new Cluster(client, context.signal, 'dryRun');
  const findings = new Map<string, Finding>();
  try {
    const notReady = await findNotReady(cluster, steps, context);
    for (const [id, warning] of notReady) findings.set(id, { warning });
    context.progress({ phase: 'Comparing the cluster with the backup' });
    const found = await readAll(cluster, written);
    for (const step of written) {
      const finding = compareRestored(step, found.get(pathOf(step.ref)));
      if (finding === undefined) continue;
      finding.warning &&= [notReady.get(step.id) ?? [], finding.warning].flat().join(' ');
      findings.set(step.id, finding);
    }
  } catch (error) {
    const warning = `Not checked afterwards. ${toErrorInfo(error).message}`;
    for (const { id } of written) findings.set(id, { warning });
  }
  return results.map((result) => ({ ...result, ...findings.get(result.id) }));
}

export function compareRestored(
  { ref, wanted }: Pick<Step, 'ref' | 'wanted'>,
  found: Found,
): Finding | undefined {
  if (found instanceof Refusal) return { warning: `Not checked afterwards: ${found.message}.` };
  if (found === undefined || isBeingDeleted(found)) {
    return ref.resource === 'jobs.batch'
      ? { message: 'The cluster has deleted it since, as it does with old Jobs.' }
      : { result: 'failed', message: 'it was restored, but has been deleted since' };
  }
  const differences = differencesOf(
    ref,
    withoutAdditions(found, wanted) as KubernetesObject,
    wanted,
  );
  if (differences.length === 0) return undefined;
  return { warning: `Differs from the backup: ${truncatedListText(differences, 3)}.` };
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
