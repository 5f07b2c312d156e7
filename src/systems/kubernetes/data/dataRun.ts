import * as z from 'zod';
import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import {
  Journal,
  journalFields,
  readInterruptedJournals,
  removeJournal,
} from '../../shared/journal';
import { nameSchema } from '../objects/object';
import { pathOf } from '../objects/paths';
import { resourceSchema, urlOf } from '../objects/resource';
import type { KubernetesConnections } from '../connections';
import { kubernetesErrors } from '../errors';
import { Cluster, Refusal } from '../cluster/cluster';
import { StepError, waitFor } from '../cluster/waitFor';
import type { Settings } from '../settings';
import { hasEnded, HELPER_LABEL, JOBS, PODS } from '../objects/pods';
import type { HelperPool } from './helper/helperPool';
import { start } from './site/holding';
import { isHalfFilled, isUnfinishedNewClaim } from '../objects/marks';

const PARALLEL = 4;
const CLEANUP_MS = 180_000;

/** A helper's Job. The journals of earlier versions also have the workloads that they stopped. */
const changedSchema = z.object({
  resource: resourceSchema,
  ref: z.object({ resource: z.string(), namespace: nameSchema, name: nameSchema }),
});
type Changed = z.infer<typeof changedSchema>;
const journalSchema = z.object({ ...journalFields, changed: z.array(changedSchema) });

/** What reading and writing volumes needs. It records its helpers, so that a crash can be cleaned up. */
export class DataRun {
  readonly settings: Settings;
  readonly helpers: HelperPool;

  private constructor(
    private readonly connections: KubernetesConnections,
    readonly cluster: Cluster,
    readonly context: RunContext,
  ) {
    this.settings = connections.settings;
    this.helpers = connections.helpers;
  }

  /** How many helpers work at once. */
  get parallel(): number {
    return this.settings.claims?.parallel ?? PARALLEL;
  }

  static async open(connections: KubernetesConnections, context: RunContext): Promise<DataRun> {
    return new DataRun(
      connections,
      new Cluster(await connections.client(), context.signal, 'write'),
      context,
    );
  }

  /** Call it before the Job is created. Returns what deletes it, also after a cancel. */
  async recordJob(job: Changed): Promise<(isIdle?: boolean) => Promise<void>> {
    const changed = [job];
    const journal = await Journal.begin(
      this.connections.journals,
      () => ({ changed }),
      this.context.log,
    );
    return async (isIdle) => {
      const cluster = new Cluster(this.cluster.client, AbortSignal.timeout(CLEANUP_MS), 'write');
      await deleteJob(cluster, job, isIdle).catch((error: unknown) => {
        journal.leaveForCleanup();
        throw kubernetesErrors.notCleanedUp({ message: failureText(job, error) });
      });
      await journal.clear();
    };
  }
}

const describe = ({ resource, ref }: Changed) =>
  resource.id === JOBS.id ? `delete the helper ${pathOf(ref)}` : `start ${pathOf(ref)} again`;

const failureText = (changed: Changed, error: unknown) =>
  `Could not ${describe(changed)}: ${messageOf(error).replace(/\.$/, '')}.`;

export async function interruptedWork({ journals }: KubernetesConnections): Promise<string[]> {
  return (await readInterruptedJournals(journals, journalSchema)).flatMap(({ changed }) =>
    changed.map(describe),
  );
}

/** The newest first, so that no helper still writes when a workload starts. */
export async function resumeWork(
  connections: KubernetesConnections,
  { signal }: RunContext,
): Promise<string[]> {
  const messages = [];
  for (const { changed, path } of (
    await readInterruptedJournals(connections.journals, journalSchema)
  ).reverse()) {
    messages.push(
      ...(await revertAll(new Cluster(await connections.client(), signal, 'write'), changed)),
    );
    await removeJournal(path);
  }
  return messages;
}

async function revertAll(cluster: Cluster, changed: readonly Changed[]): Promise<string[]> {
  const messages: string[] = [];
  const problems: string[] = [];
  for (const one of changed) {
    await revert(cluster, one).then(
      (message) => messages.push(message),
      (error: unknown) => {
        problems.push(failureText(one, error));
      },
    );
  }
  if (problems.length > 0) throw kubernetesErrors.notCleanedUp({ message: problems.join(' ') });
  return messages;
}

/** Deletes a helper's Job. Unless the helper is idle, it waits until the pod can no longer write. */
export async function deleteJob(
  cluster: Cluster,
  { resource, ref }: Changed,
  isIdle = false,
): Promise<void> {
  const { client, signal } = cluster;
  const response = await client.send({
    method: 'DELETE',
    path: urlOf(resource, ref),
    query: { propagationPolicy: 'Background' },
    signal,
  });
  // Without the right, it was not created, or ends at its deadline.
  if (response.status === 403) return;
  if (response.status >= 300 && response.status !== 404) throw new Refusal(response);
  if (isIdle) return;
  // Only writers are waited for. A reader changes nothing, and on a lost node its pod may never end.
  await waitFor('its pod did not end', async () =>
    (
      await cluster.list(
        PODS,
        ref.namespace,
        undefined,
        `job-name=${ref.name},${HELPER_LABEL}=write`,
      )
    ).every(hasEnded),
  );
}

async function revert(cluster: Cluster, changed: Changed): Promise<string> {
  const path = pathOf(changed.ref);
  if (changed.resource.id === JOBS.id) {
    await deleteJob(cluster, changed);
    return `Deleted the helper ${path} of an interrupted run.`;
  }
  try {
    await start(cluster, changed, (claim) => isHalfFilled(claim) || isUnfinishedNewClaim(claim));
    return `Started ${path} again after an interrupted restore.`;
  } catch (error) {
    if (!(error instanceof StepError)) throw error;
    // The restore that fills the claim finds it by its label.
    return `${path} stays stopped, because ${error.message}.`;
  }
}
