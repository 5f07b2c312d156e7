import pLimit from 'p-limit';
import { throwIfCancelled, toErrorInfo, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { failedWrite } from '../../../shared/objects/outcomes';
import type { KubernetesClient } from '../../connection/client';
import { isCustom } from '../../objects/known';
import type { KubernetesObject } from '../../objects/object';
import { Cluster, PARALLEL_REQUESTS, Refusal } from '../../cluster/cluster';
import { CLAIMS_STAGE, inRounds, inStages, interceptsWrites, WORKLOADS_STAGE } from '../order';
import { isWritten, type Step } from '../step';
import { finishObject, wasRemade, linkOwners } from './finishObject';
import { StepError } from '../../cluster/waitFor';
import { settleObject, writeObject } from './writeObject';
import { Providers } from './providers';
import { isCountedAgain, waitForQuietQuotas } from './quietQuotas';

export interface Outcome {
  /** `conflict`: the object was changed after the plan was made. `left`: a controller has made it. */
  result: 'done' | 'left' | 'conflict' | 'failed' | 'notReached';
  message?: string;
  /** As in `ChangeResult`. */
  isUnknown?: true;
}

/** Writes the data of claims among the objects. `missing` has the steps that could not be written. */
export interface ClaimData {
  /** @param round only the claims among these steps get their data now */
  beforeClaims(missing: ReadonlySet<Step>, round: ReadonlySet<Step>): Promise<void>;
  /** Returns the claims that lack their data. */
  fillClaims(missing: ReadonlySet<Step>, round: ReadonlySet<Step>): Promise<Step[]>;
  /** Is called once, when the applications' claims have their files. */
  afterClaims(): Promise<void>;
  /** Returns a half-restored volume on which this step would start a pod. */
  waitsFor(step: Step): Promise<string | undefined>;
}

/**
 * Writes all objects, and then finishes them. A refused object stops only those that need it, and a lost connection
 * stops all.
 *
 * @param onOutcome is called once for each written step, also if this throws
 * @param stop no further object is started, but those that were are finished
 * @param seconds how long a webhook or a driver may take to start
 */
export async function writeSteps(
  client: KubernetesClient,
  planned: readonly Step[],
  onOutcome: (step: Step, outcome: Outcome) => void,
  context: RunContext,
  {
    stop,
    data,
    seconds,
  }: { stop?: AbortSignal; data?: ClaimData | undefined; seconds?: number | undefined } = {},
): Promise<void> {
  const { signal, progress } = context;
  const cluster = new Cluster(client, signal, 'write');
  const limit = pLimit(PARALLEL_REQUESTS);
  const steps = planned.filter(isWritten);
  const written = new Map<Step, { object: KubernetesObject; remarks: string[] }>();
  const missing = new Set<Step>();
  const marked = new Set<Step>();
  const providers = new Providers(cluster, context, seconds);
  let isDisconnected = false;
  let interruption = 'the connection was lost';
  let started = 0;
  let finished = 0;
  const hasEnded = () => isDisconnected || signal.aborted || stop?.aborted === true;
  const unreported = new Set(steps);
  const report = (step: Step, outcome: Outcome) => {
    unreported.delete(step);
    onOutcome(step, outcome);
  };

  const fail = (step: Step, error: unknown) => {
    missing.add(step);
    const isOfStep = error instanceof Refusal || error instanceof StepError;
    isDisconnected ||= !isOfStep;
    const isConflict = error instanceof Refusal && error.status === 409 && !marked.has(step);
    const { message } = isOfStep ? error : toErrorInfo(error);
    report(step, {
      result: isConflict ? 'conflict' : 'failed',
      ...defined({ isUnknown: failedWrite(error).isUnknown }),
      message: marked.has(step)
        ? `${message.replace(/\.$/, '')}. ${unfinishedText(step)}`
        : message,
    });
  };
  const write = async (step: Step) => {
    const needed =
      step.needs.find((one) => missing.has(one))?.id ??
      providers.lackedBy(step) ??
      (await data?.waitsFor(step));
    if (needed !== undefined || hasEnded()) {
      missing.add(step);
      report(step, { result: 'notReached', ...(needed && { message: `it needs ${needed}` }) });
      return;
    }
    const remarks: string[] = [];
    const object = await writeObject(cluster, step, remarks);
    if (object === undefined) {
      report(step, { result: 'left', message: 'a controller has made it' });
    } else {
      marked.add(step);
      written.set(step, { object: await settleObject(cluster, step, object), remarks });
    }
    progress({ phase: 'Writing objects', done: ++started, total: steps.length, unit: 'records' });
  };
  const finish = async (step: Step) => {
    const { object, remarks = [] } = written.get(step) ?? {};
    if (object === undefined) return;
    if (!step.isSingleWrite && (isDisconnected || signal.aborted))
      throw new StepError(signal.aborted ? 'it was cancelled' : interruption);
    try {
      await finishObject(cluster, step, object);
    } catch (error) {
      if (!(error instanceof Refusal && (await wasRemade(cluster, step, object)))) throw error;
      report(step, { result: 'left', message: 'a controller has made it again' });
      return;
    }
    report(step, { result: 'done', ...(remarks.length > 0 && { message: remarks.join(' ') }) });
    progress({
      phase: 'Finishing objects',
      done: ++finished,
      total: steps.length,
      unit: 'records',
    });
  };
  const settleEach = (some: Step[], work: (step: Step) => Promise<void>) =>
    limit.map(some, (step) => work(step).catch((error: unknown) => fail(step, error)));
  const forEach = async (some: Step[], work: (step: Step) => Promise<void>) => {
    await settleEach(some, work);
    throwIfCancelled(signal);
  };

  const holdUnfilled = async (round: ReadonlySet<Step>) => {
    for (const claim of (await data?.fillClaims(missing, round)) ?? []) {
      missing.add(claim);
      // It keeps its mark, so the next run fills it.
      if (written.delete(claim)) fail(claim, new StepError('it lacks its data'));
    }
  };

  /** An operator that starts makes again what it does not find to be its own. */
  const writeWorkloads = async (workloads: Step[]) => {
    await forEach(workloads.filter(belongsToOperator), write);
    await limit.map(
      [...written].filter(([step]) => belongsToOperator(step)),
      async ([step, { object }]) => {
        // Its owner may come in a later round. Finishing tries again, and reports a failure.
        if (!hasEnded() && !step.isSingleWrite)
          await linkOwners(cluster, step, object).catch(() => undefined);
      },
    );
    await forEach(
      workloads.filter((step) => !belongsToOperator(step)),
      write,
    );
  };

  try {
    const { rounds, dataRound } = inRounds(planned);
    const last: Step[] = [];
    for (const [round, all] of rounds.entries()) {
      if (!hasEnded()) await providers.awaitFor(all);
      const own = all.filter(isWritten);
      const isLast = (step: Step) => interceptsWrites(step) && !providers.areRunningFor(step);
      last.push(...own.filter(isLast));
      for (const [at, stage] of inStages(own.filter((step) => !isLast(step))).entries()) {
        const lacking = stage.filter((one) => providers.lackedBy(one));
        if (at === CLAIMS_STAGE)
          await data?.beforeClaims(new Set([...missing, ...lacking]), new Set(all));
        await (at === WORKLOADS_STAGE && stage.length > 0
          ? writeWorkloads(stage)
          : forEach(stage, write));
        if (at === CLAIMS_STAGE) await holdUnfilled(new Set(all));
        if (at === CLAIMS_STAGE && round === dataRound) await data?.afterClaims();
      }
    }
    const quotas = steps.filter((step) => written.has(step) && isCountedAgain(step));
    const others = steps.filter((step) => !isCountedAgain(step));
    // Volumes wait for their binding, so they come after the workloads.
    await forEach(inStages(others).flat().reverse(), finish);
    // A busy quota is finished too, and finishing reports a lost connection.
    if (!hasEnded()) await waitForQuietQuotas(cluster, quotas).catch(() => undefined);
    await forEach(quotas, finish);
    await forEach(last, write);
    await forEach(last, finish);
  } catch (error) {
    // From here on, finishing sends nothing and only reports.
    isDisconnected = true;
    interruption = messageOf(error);
    await settleEach([...unreported], finish);
    for (const step of unreported) report(step, { result: 'notReached' });
    throw error;
  }
}

function belongsToOperator({ owners }: Step): boolean {
  return [...owners.values()].some(({ resource }) => isCustom(resource));
}

function unfinishedText({ meanwhile = {}, owners, status }: Step): string {
  const states = [
    'suspend' in meanwhile && 'be suspended',
    'hard' in meanwhile && 'lack its limits on object counts',
    status !== undefined && 'lack its status',
    owners.size > 0 && 'lack its owners',
  ].filter((state) => state !== false);
  const rest = states.length > 0 ? `, and may ${states.join(' or ')}` : '';
  return `The object was written, but not finished${rest}. Remove the cause, and run this again`;
}
