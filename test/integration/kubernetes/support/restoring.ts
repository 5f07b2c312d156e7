import assert from 'node:assert/strict';
import { parseSelector, type RestoreChoices } from '../../../../src/core/model/model';
import type { PlannedChange, RestorePlan } from '../../../../src/core/model/plan';
import type { ApiObject, KubernetesApi } from '../../../programs/kubernetes/api';
import { waitFor } from '../../../programs/wait';
import { expectFilePlan } from '../../../support/expectResult';
import type { ClusterSite } from '../../../support/clusterSite';

/** A backup, or a file. */
export interface Source {
  ref: Parameters<ClusterSite['operations']['restore']>[0]['source'];
}

const PATIENT = { timeoutMs: 300_000, everyMs: 200 };

/** `only('namespace/shop')`. */
export const only = (...selectors: string[]) => ({
  only: selectors.flatMap((text) => parseSelector(text) ?? []),
});

/** The backup may be that of another site. */
export function planRestore(
  site: ClusterSite,
  { ref: source }: Source,
  choices: RestoreChoices = {},
  safetyBackup = false,
): Promise<RestorePlan> {
  const { cluster, operations, decryption } = site;
  return expectFilePlan(
    operations.planRestore({ source, cluster, decryption, choices, safetyBackup }, site.context()),
  );
}

export function carryOut(site: ClusterSite, { ref: source }: Source, plan: RestorePlan) {
  const { cluster, operations, decryption } = site;
  return operations.restore({ source, cluster, decryption, plan }, site.context());
}

export async function restore(site: ClusterSite, backup: Source, choices?: RestoreChoices) {
  const plan = await planRestore(site, backup, choices);
  return { plan, ...(await carryOut(site, backup, plan)) };
}

/** The action for each object that is not equal. */
export function actionsOf({ changes = [] }: RestorePlan): Record<string, string> {
  return Object.fromEntries(
    changes.flatMap(({ id, action }) => (action === 'leave' ? [] : [[id, action]])),
  );
}

/** @param end of its path */
export function changeOf({ changes }: RestorePlan, end: string): PlannedChange {
  return changes?.find(({ id }) => id.endsWith(end)) ?? assert.fail(`${end} is not in the plan`);
}

export function waitForObject(
  api: KubernetesApi,
  path: string,
  isReady: (object: ApiObject) => boolean = () => true,
): Promise<ApiObject> {
  const read = async () => {
    const { status, body } = await api.request('GET', path);
    return status === 200 && isReady(body as ApiObject) ? (body as ApiObject) : undefined;
  };
  return waitFor(path, read, PATIENT);
}

export async function deleteAndWait(api: KubernetesApi, path: string): Promise<void> {
  await api.request('DELETE', path, { propagationPolicy: 'Background' });
  const isGone = async () => (await api.request('GET', path)).status === 404 || undefined;
  await waitFor(`the deletion of ${path}`, isGone, PATIENT);
}
