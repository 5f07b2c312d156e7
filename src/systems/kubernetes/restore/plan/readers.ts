import { isDeepStrictEqual } from 'node:util';
import type { PlanLine } from '../../../../core/model/plan';
import { valueAt } from '../../../shared/jsonValues';
import { readerLines, type RunningReader, type StartedReader } from '../../../shared/readerLines';
import { orRefusal, Refusal, type Cluster, type Located } from '../../cluster/cluster';
import { readAll } from '../../cluster/readAll';
import { asStarted, replicasOf } from '../../objects/marks';
import type { KubernetesObject } from '../../objects/object';
import { parsePath, pathOf } from '../../objects/paths';
import { isRollingOut } from '../../objects/readiness';
import {
  differsFor,
  digestsOf,
  SETTINGS,
  settingsReadBy,
  type SettingDigests,
} from '../../objects/settings';
import { overwrites } from '../changes';
import { isWritten, type Step } from '../step';

const WORKLOADS = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) => ({
  id: `${kind.toLowerCase()}s.apps`,
  apiVersion: 'apps/v1',
  kind,
  namespaced: true,
}));
/** Each namespace gets it from the cluster. */
const CLUSTER_CA = 'kube-root-ca.crt';

interface Restore {
  steps: readonly Step[];
  /** The workloads that are stopped for their data, and started again. */
  restarted?: readonly Located[];
  /** Of the backup's ConfigMaps and Secrets, by their paths. */
  savedSettings?: ReadonlyMap<string, SettingDigests>;
}

/** `id` is its path in the backup. */
type Started = Pick<Step, 'id' | 'ref' | 'wanted'>;

/** Names the workloads that would not use restored settings, and the settings that do not fit restored workloads. */
export async function settingLines(cluster: Cluster, restore: Restore): Promise<PlanLine[]> {
  const started = await findStarted(cluster, restore);
  return readerLines(
    await findRunningReaders(cluster, restore, started),
    await findUnfitSettings(cluster, restore, started),
  );
}

const isWorkload = ({ ref }: Located) => WORKLOADS.some(({ id }) => id === ref.resource);

function hasPods(workload: KubernetesObject): boolean {
  return valueAt(workload, 'spec', 'replicas') === undefined || replicasOf(asStarted(workload)) > 0;
}

function startsPods({ action, live, wanted }: Step): boolean {
  if (live === undefined || action !== 'replace' || !hasPods(live)) return true;
  return !isDeepStrictEqual(valueAt(live, 'spec', 'template'), valueAt(wanted, 'spec', 'template'));
}

async function findStarted(cluster: Cluster, { steps, restarted = [] }: Restore) {
  const started: Started[] = steps.filter(isWorkload).filter(isWritten).filter(startsPods);
  const others = restarted.filter(({ ref }) => !isAmong(started, ref));
  const found = await readAll(cluster, others);
  for (const { ref } of others) {
    const live = found.get(pathOf(ref));
    if (live && !(live instanceof Refusal)) started.push({ id: pathOf(ref), ref, wanted: live });
  }
  return started.filter(({ wanted }) => hasPods(wanted));
}

function isAmong(workloads: readonly Pick<Located, 'ref'>[], ref: Located['ref']): boolean {
  return workloads.some((workload) => pathOf(workload.ref) === pathOf(ref));
}

async function findRunningReaders(
  cluster: Cluster,
  { steps, restarted = [] }: Restore,
  started: readonly Started[],
): Promise<RunningReader[]> {
  const replaced = steps.filter((step) => SETTINGS.includes(step.ref.resource) && overwrites(step));
  const replacedAt = new Map(replaced.map((step) => [pathOf(step.ref), step]));
  const restoredFor = (workload: KubernetesObject) =>
    settingsReadBy(workload).flatMap((use) => {
      const path = pathOf({ ...use, namespace: workload.metadata.namespace });
      const { live, wanted } = replacedAt.get(path) ?? {};
      return live && wanted && differsFor(use, digestsOf(live), digestsOf(wanted)) ? path : [];
    });
  const updated = steps.filter(
    (step) => step.action === 'replace' && !isAmong(restarted, step.ref),
  );
  const updatedAt = new Map(updated.map(({ ref, wanted }) => [pathOf(ref), wanted]));
  const readers: RunningReader[] = [];
  for (const namespace of new Set(replaced.map(({ ref }) => ref.namespace ?? ''))) {
    for (const resource of WORKLOADS) {
      const listed = await orRefusal(cluster.list(resource, namespace, hasPods));
      for (const workload of listed instanceof Refusal ? [] : listed) {
        const { name } = workload.metadata;
        const ref = { resource: resource.id, namespace, name };
        // Pods from before a stuck rollout already have the restored template, so they are not replaced.
        const rolledBack = isRollingOut(workload) ? updatedAt.get(pathOf(ref)) : undefined;
        if (isAmong(started, ref) && rolledBack === undefined) continue;
        const command = `kubectl rollout restart -n ${namespace}`;
        const restart = { command, argument: `${resource.kind.toLowerCase()}/${name}` };
        readers.push({ id: pathOf(ref), restored: restoredFor(rolledBack ?? workload), restart });
      }
    }
  }
  return readers;
}

async function findUnfitSettings(
  cluster: Cluster,
  { steps, savedSettings }: Restore,
  started: readonly Started[],
): Promise<StartedReader[]> {
  // A controller makes what the restore omits.
  const provided = new Set(
    steps.filter((step) => isWritten(step) || step.action === 'omit').map(({ ref }) => pathOf(ref)),
  );
  const usesOf = ({ ref: { namespace }, wanted }: Started) =>
    settingsReadBy(wanted)
      .map((use) => ({ use, ref: { resource: use.resource, namespace, name: use.name } }))
      .filter(({ ref }) => ref.name !== CLUSTER_CA && !provided.has(pathOf(ref)));
  const located = started.flatMap(usesOf).map(({ ref }) => {
    const kind = ref.resource === 'secrets' ? 'Secret' : 'ConfigMap';
    return { ref, resource: { id: ref.resource, apiVersion: 'v1', kind, namespaced: true } };
  });
  const found = await readAll(cluster, located);
  return started.map((workload) => {
    const missing: string[] = [];
    const differing: string[] = [];
    for (const { use, ref } of usesOf(workload)) {
      const live = found.get(pathOf(ref));
      const savedAt = pathOf({ ...ref, namespace: parsePath(workload.id)?.namespace });
      const saved = savedSettings?.get(savedAt);
      if (live instanceof Refusal) continue;
      if (live === undefined && (saved !== undefined || !use.isOptional)) missing.push(pathOf(ref));
      if (live && saved && differsFor(use, saved, digestsOf(live))) differing.push(pathOf(ref));
    }
    return { id: pathOf(workload.ref), missing, differing };
  });
}
