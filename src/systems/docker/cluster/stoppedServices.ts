import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { fixedPauses, retry } from '../../../core/util/retry';
import { counted } from '../../../text/figures';
import { parseJson } from '../../../core/util/parseJson';
import { shellWord } from '../../../text/escape';
import { listAt, objectAt, textAt, type JsonObject } from '../../shared/jsonValues';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine } from '../engine/engine';
import { isStatus, unlessNotFound } from '../engine/errors';
import { swarmErrors } from '../errors';
import type { StoppedService } from '../helperContainers/runJournal';
import {
  labelledSchema,
  objectSchema,
  serviceSchema,
  type SwarmService,
} from '../engine/apiSchemas';

/** The label of a service that was scaled to zero by a restore, or by a backup of an earlier release. */
export const STOPPED_LABEL = 'cluster-backup.held';
/** Takes the place of a run in the label of a service that has no tasks because it had finished. Nothing restarts it. */
export const FINISHED_STOPPER = 'finished';
/** A constraint that no node meets, used to stop a global service. */
const STOP_CONSTRAINT = 'node.labels.cluster-backup.held == nowhere';

const stopLabelSchema = z.object({
  /** When the service was stopped. */
  since: z.string().max(64),
  /** The ID of the run that stopped the service. */
  by: z.string().max(64),
  /** The previous number of replicas, or null for a global service. */
  replicas: z.number().int().nonnegative().nullable(),
});
type StopLabel = z.infer<typeof stopLabelSchema>;

/** Parses the label of a stopped service. Returns undefined if it is missing or invalid. */
function parseStopLabel(
  labels: Readonly<Record<string, string>> | null | undefined,
): StopLabel | undefined {
  const text = labels?.[STOPPED_LABEL];
  if (text === undefined) return undefined;
  return parseJson(text, stopLabelSchema);
}

/** Returns who has scaled a service to zero, if anyone has. */
export function stopperOf(service: unknown): string | undefined {
  const text = textAt(service, 'Spec', 'Labels', STOPPED_LABEL);
  return text === undefined ? undefined : (parseJson(text, stopLabelSchema)?.by ?? '');
}

/** A warning for each service that is still scaled to zero. */
export function stoppedServiceWarnings(services: readonly SwarmService[]): string[] {
  return services.flatMap(({ Spec }) => {
    if (Spec.Labels?.[STOPPED_LABEL] === undefined) return [];
    const stopLabel = parseStopLabel(Spec.Labels);
    if (stopLabel?.by === FINISHED_STOPPER) return [];
    const since = stopLabel === undefined ? '' : ` since ${stopLabel.since}`;
    const before =
      typeof stopLabel?.replicas !== 'number'
        ? ''
        : ` It had ${counted(stopLabel.replicas, 'replica')}.`;
    return [
      `Service ${Spec.Name} has been scaled to zero${since} by a restore or a backup that is running or was interrupted.${before}`,
    ];
  });
}

/** The pause before retrying an update that conflicted with another one. */
const RETRY_DELAY_MS = 250;
const MAX_ATTEMPTS = 20;
/** The timeout of an update, which can't be cancelled once it is sent. */
const UPDATE_TIMEOUT_MS = 60_000;

/** Returns the new spec of a service, or undefined to leave it unchanged. */
type SpecChange = (spec: JsonObject, value: JsonObject) => JsonObject | undefined;

/**
 * Rejects a service that another run has stopped, because that run would restart it during this one.
 *
 * @throws `swarm.busy`
 */
function assertNotStopped({ Spec }: SwarmService, holder: string): void {
  const { since, by } = parseStopLabel(Spec.Labels) ?? {};
  if (Spec.Labels?.[STOPPED_LABEL] === undefined || by === holder || by === FINISHED_STOPPER)
    return;
  throw swarmErrors.busy({
    message: `Service ${Spec.Name} has been stopped by another run${since === undefined ? '' : ` that began at ${since}`}.`,
  });
}

/**
 * Scales a service to zero and labels it, in one update.
 *
 * @returns false if the service no longer exists or is already at zero
 * @throws `swarm.busy` if another run has stopped it
 */
export async function stopService(
  engine: DockerEngine,
  id: string,
  stopLabel: Omit<StopLabel, 'replicas'>,
  signal: AbortSignal,
): Promise<boolean> {
  return updateService(
    engine,
    id,
    (spec, value) => {
      assertNotStopped(serviceSchema.parse(value), stopLabel.by);
      return asStopped(spec, stopLabel);
    },
    signal,
  );
}

/** Writes the spec of a stopped service again, so that Swarm ends the tasks that it has overlooked. */
export async function repeatStop(
  engine: DockerEngine,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await updateService(engine, id, (spec) => (withoutTasks(spec) ? undefined : spec), signal);
}

/** Returns a spec without tasks, whose label has its replicas. Undefined if it has no tasks anyway. */
export function asStopped(spec: JsonObject, stopLabel: Omit<StopLabel, 'replicas'>) {
  const stopped = withoutTasks(spec);
  const label = JSON.stringify({ ...stopLabel, replicas: replicasOf(spec) } satisfies StopLabel);
  return stopped && { ...stopped, Labels: { ...objectAt(spec, 'Labels'), [STOPPED_LABEL]: label } };
}

/** A global service gets a constraint that no node meets. Returns undefined if the spec has no tasks anyway. */
export function withoutTasks(spec: JsonObject): JsonObject | undefined {
  const replicas = replicasOf(spec);
  if (replicas !== null) return replicas === 0 ? undefined : withReplicas(spec, 0);
  if (listAt(spec, 'TaskTemplate', 'Placement', 'Constraints').includes(STOP_CONSTRAINT))
    return undefined;
  return withConstraints(spec, (all) => [...all, STOP_CONSTRAINT]);
}

/** Returns the command that reverses `withoutTasks`. */
export function startCommand(name: string, spec: JsonObject): string | undefined {
  const replicas = replicasOf(spec);
  if (replicas === 0) return undefined;
  return replicas === null
    ? `docker service update --constraint-rm ${shellWord(STOP_CONSTRAINT)} ${shellWord(name)}`
    : `docker service scale ${shellWord(`${name}=${replicas}`)}`;
}

/**
 * Restarts a stopped service. Only its mode and placement are reset, and the label is removed. Services that this run
 * no longer owns, and replica counts set in the meantime, are left unchanged.
 *
 * @param run the ID of the run that stopped the service
 * @returns false if there was nothing to do
 */
export async function restartService(
  engine: DockerEngine,
  entry: Pick<StoppedService, 'id'> & Partial<StoppedService>,
  run: string,
  signal: AbortSignal,
): Promise<boolean> {
  const released = await updateService(
    engine,
    entry.id,
    (spec, value) => {
      const { Spec } = serviceSchema.parse(value);
      return isStoppedBy(Spec.Labels, run) ? restartedSpec(spec, entry.replicas) : undefined;
    },
    signal,
  );
  // `docker service rollback` would return to the stopped state. The engine keeps only one previous spec, so the
  // original previous spec is lost. A second update without changes at least makes it equal to the current one.
  // A job would run once more.
  const wasStoppedInPreviousSpec = (value: JsonObject) =>
    value.JobStatus === undefined &&
    isStoppedBy(previousSchema.parse(value).PreviousSpec?.Labels, run);
  await updateService(
    engine,
    entry.id,
    (spec, value) => (wasStoppedInPreviousSpec(value) ? spec : undefined),
    signal,
  );
  return released;
}

/** Replaces the constraints of a service. A stopped one stays stopped. */
export async function constrainService(
  engine: DockerEngine,
  id: string,
  constraints: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const replace = (all: string[]) => [
    ...constraints,
    ...all.filter((constraint) => constraint === STOP_CONSTRAINT),
  ];
  await updateService(engine, id, (spec) => withConstraints(spec, replace), signal);
}

function restartedSpec(spec: JsonObject, replicas?: number | null): JsonObject {
  const { Labels } = labelledSchema.parse(spec);
  const { [STOPPED_LABEL]: _, ...labels } = Labels ?? {};
  const restarted = withConstraints({ ...spec, Labels: labels }, (all) =>
    all.filter((constraint) => constraint !== STOP_CONSTRAINT),
  );
  const before = replicas ?? parseStopLabel(Labels)?.replicas;
  const isAtZero = replicasOf(spec) === 0;
  return isAtZero && typeof before === 'number' ? withReplicas(restarted, before) : restarted;
}

/** Returns a service as it is after `restartService`. */
export function asRestarted(service: Record<string, unknown>): Record<string, unknown> {
  if (stopperOf(service) === undefined) return service;
  return { ...service, Spec: restartedSpec(objectAt(service, 'Spec')) };
}

const previousSchema = z.looseObject({ PreviousSpec: labelledSchema.nullish() });

/** An invalid label counts as this run's label, edited by hand. */
function isStoppedBy(
  labels: Readonly<Record<string, string>> | null | undefined,
  run: string,
): labels is Readonly<Record<string, string>> {
  if (labels?.[STOPPED_LABEL] === undefined) return false;
  const stopLabel = parseStopLabel(labels);
  return stopLabel === undefined || stopLabel.by === run;
}

/** Reads a service, changes its spec and writes it back. Retries after a concurrent update. */
async function updateService(
  engine: DockerEngine,
  id: string,
  change: SpecChange,
  signal: AbortSignal,
): Promise<boolean> {
  const update = async () => {
    const request = { purpose: 'look at a service', signal };
    const value = await callEngine(
      engine,
      (docker) => docker.getService(id).inspect(),
      request,
      objectSchema,
    );
    const { Version } = serviceSchema.parse(value);
    const spec = change(objectAt(value, 'Spec'), objectAt(value));
    if (spec === undefined) return false;
    await callEngine(
      engine,
      // Reuse the registry credentials of the existing spec.
      (docker) =>
        docker.getService(id).update({
          _query: { version: String(Version.Index), registryAuthFrom: 'spec' },
          _body: spec,
        }),
      {
        purpose: 'change how many of a service run',
        // Not cancellable, because the result would be unknown.
        signal: AbortSignal.timeout(UPDATE_TIMEOUT_MS),
      },
    );
    return true;
  };
  const isOutdated = (error: unknown) =>
    isStatus(error, 400, 409, 500) && /update out of sequence/i.test(error.engineMessage);
  const policy = fixedPauses(isOutdated, { attempts: MAX_ATTEMPTS, pauseMs: RETRY_DELAY_MS });
  return (await unlessNotFound(retry(update, policy, signal))) ?? false;
}

/** Returns the number of tasks that a spec asks for, or null if that depends on the nodes. */
function replicasOf(spec: JsonObject): number | null {
  const { Global, GlobalJob, Replicated, ReplicatedJob } = objectAt(spec, 'Mode');
  if (Global ?? GlobalJob) return null;
  const { TotalCompletions, MaxConcurrent } = objectAt(ReplicatedJob);
  return Number(objectAt(Replicated).Replicas ?? TotalCompletions ?? MaxConcurrent ?? 1);
}

function withReplicas(spec: JsonObject, replicas: number): JsonObject {
  const { Replicated, ReplicatedJob } = objectAt(spec, 'Mode');
  const Mode = ReplicatedJob
    ? { ReplicatedJob: { ...objectAt(ReplicatedJob), TotalCompletions: replicas } }
    : { Replicated: { ...objectAt(Replicated), Replicas: replicas } };
  return { ...spec, Mode };
}

/** Returns the spec itself if no constraint is added or removed, so that it gets no empty placement. */
function withConstraints(spec: JsonObject, change: (all: string[]) => string[]): JsonObject {
  const task = (spec.TaskTemplate ?? {}) as JsonObject;
  const placement = task.Placement as JsonObject | null | undefined;
  const before = (placement?.Constraints ?? []) as string[];
  const after = change(before);
  if (isDeepStrictEqual(after, before)) return spec;
  const { Constraints: _, ...rest } = placement ?? {};
  const Placement = after.length === 0 ? rest : { ...rest, Constraints: after };
  return { ...spec, TaskTemplate: { ...task, Placement } };
}
