import { advise } from '../../../../core/advice';
import { resumeCommand } from '../../../../core/backups/halfRestored';
import { readyPodsOf } from '../../cluster/notReady';
import { Refusal } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import type { Changed, DataRun } from '../../data/dataRun';
import { type ClaimName, podsUsing } from '../../data/site/claimUsers';
import { hold, renewStop } from '../../data/site/holding';
import { LEASE_MINUTES, leaseOf, newStopId, RENEW_MS } from '../../data/site/stopLease';
import { distinctUsers, usersOf, workloadOfUser } from '../../data/site/workloads';
import { kubernetesErrors } from '../../errors';
import { isHeld, replicasOf, STOPPED } from '../../objects/marks';
import { hasCode, messageOf } from '../../../../core/errors';
import { assertRestartable, untilRestarted, type RunningWorkload } from './restart';

const REMEDY =
  'Remove the cause, or take the claim out of "claims.stop" and use commands in its pod.';

/** A `Pause` that scales workloads to zero, as a restore does. */
export class WorkloadStop {
  readonly by = 'stop';
  readonly #id = newStopId();
  /** Those that had replicas. */
  readonly #stopped: Changed[] = [];
  #renewal: NodeJS.Timeout | undefined;
  #start: (() => Promise<void>) | undefined;
  #running: RunningWorkload[] = [];
  /** The names of those that were found stopped. They may have half-restored claims, so they are not started. */
  readonly #foundStopped: string[] = [];

  constructor(
    private readonly run: DataRun,
    private readonly claims: readonly ClaimName[],
  ) {}

  async begin(): Promise<void> {
    try {
      await this.#stop();
    } catch (error) {
      const isKnown =
        error instanceof StepError ||
        error instanceof Refusal ||
        hasCode(error, 'kubernetes.notStopped');
      if (!isKnown) throw error;
      throw kubernetesErrors.notStopped({
        message: `The stop has failed. ${messageOf(error).replace(/\.?$/, '.')}`,
        next: REMEDY,
      });
    }
  }

  async covers(claim: ClaimName): Promise<boolean> {
    const [pod] = await podsUsing(this.run.cluster, claim);
    if (pod !== undefined)
      throw kubernetesErrors.notStopped({
        message: `The pod ${pod.metadata.name} began to use it during the stop.`,
        next: REMEDY,
      });
    for (const workload of this.#stopped) {
      const live = await this.run.cluster.get(workload);
      if (live && leaseOf(live)?.stopId !== this.#id)
        throw kubernetesErrors.notStopped({
          message: `The stop of ${workload.ref.name} was ended before everything was read.`,
          next: 'Back up again.',
        });
    }
    return true;
  }

  async end(): Promise<void> {
    clearInterval(this.#renewal);
    await this.#start?.();
    if (this.#foundStopped.length === 0) return;
    throw kubernetesErrors.notCleanedUp({
      message: `An earlier backup or restore has left this stopped: ${this.#foundStopped.join(', ')}.`,
      next: advise`Run ${resumeCommand(this.run.name)} on the machine of that run, or after ${String(LEASE_MINUTES)} minutes on any other. If no restore is unfinished, you can scale it to the number in its label ${STOPPED} instead. Then back up again.`,
    });
  }

  untilRunning(): Promise<void> {
    return untilRestarted(this.run.cluster, this.#running, this.run.context);
  }

  async #stop(): Promise<void> {
    const { cluster, context } = this.run;
    const found = [];
    for (const claim of this.claims) found.push(...(await usersOf(cluster, claim)));
    const users = distinctUsers(found);
    const changed: Changed[] = [];
    const running: RunningWorkload[] = [];
    for (const user of users) {
      const workload = workloadOfUser(user);
      const live = workload && (await cluster.get(workload));
      if (!live) continue;
      const { resource, ref } = workload;
      const own = { resource, ref: { ...ref, namespace: ref.namespace ?? '' }, stopId: this.#id };
      if (isHeld(live)) this.#foundStopped.push(user.name);
      else changed.push(own);
      if (replicasOf(live) > 0) this.#stopped.push(own);
      if (readyPodsOf(live) > 0) running.push({ ...workload, name: user.name, live });
    }
    for (const one of running) await assertRestartable(cluster, one);
    this.#running = running;
    if (changed.length > 0) this.#start = await this.run.recordStop(changed);
    context.progress({ phase: 'Stopping the workloads' });
    this.#renewal = setInterval(() => {
      // If a missed deadline lets another machine end the stop, `covers` reports that.
      for (const one of changed) renewStop(cluster, one, this.#id).catch(() => undefined);
    }, RENEW_MS).unref();
    await hold(cluster, users, this.#id);
  }
}
