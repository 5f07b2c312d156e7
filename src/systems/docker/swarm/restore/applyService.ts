import { coreErrors } from '../../../../core/errors';
import { fixedPauses, retry } from '../../../../core/util/retry';
import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import { type Definition, findDefinition } from '../../archive/layout';
import { targetName, type ChangeTask } from '../../changes/changeTask';
import { serviceOptions } from '../../changes/expectedState';
import {
  asStopped,
  FINISHED_STOPPER,
  startCommand,
  withoutTasks,
} from '../../cluster/stoppedServices';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { EngineStatusError, unlessNotFound } from '../../engine/errors';
import { buildCreateRequest, type TargetIds } from '../../objects/createRequest';
import { publishedPorts, withoutPorts } from '../../objects/servicePorts';
import { updateObject } from './applyObjects';
import { HOLDER } from './holdServices';
import { serviceLoginHeaders } from '../../engine/registry';

/**
 * Whether a written service gets tasks.
 *
 * - `held`: when the restore releases it.
 * - `finished`: no, because it had finished. Backups and plans still see its real spec.
 * - `stopped`: no, by the user's choice.
 */
export type ServiceStart = 'running' | 'held' | 'finished' | 'stopped';

interface ServiceWrite {
  start: ServiceStart;
  /** No earlier task may count for its spec: one has finished, or runs another build. */
  isRepeated: boolean;
  /** The names of the services that are written later. They give up the ports that this one needs. */
  yielding: readonly string[];
}

/** Creates a service, or updates it to the settings in the backup. */
export async function applyService(
  work: ChangeTask,
  ids: TargetIds,
  { start, isRepeated, yielding }: ServiceWrite,
): Promise<string> {
  const { change, definition, source, manager, choices, context, live } = work;
  const { signal } = context;
  const name = targetName(work);
  const options = { ...serviceOptions({ choices }), name };
  const { body, unresolved } = buildCreateRequest(definition, source.names, ids, options);
  // A missing node only leaves a constraint unmet, which the user accepted with the plan.
  const missing = unresolved.filter(({ kind }) => kind !== 'node');
  if (missing.length > 0) {
    throw coreErrors.planChanged({
      message: `The service ${name} needs ${missing.map((needed) => `the ${needed.kind} ${needed.name}`).join(', ')}, which does not exist.`,
    });
  }
  await freePorts(work, publishedPorts(body), yielding);
  const spec = specToStart(body, start, context.clock.now());
  const note = start === 'finished' || start === 'stopped' ? ` ${idleText(name, body, start)}` : '';
  if (change.action === 'create') {
    const headers = await serviceLoginHeaders(manager, spec, signal);
    const request = { headers, purpose: `create the service ${name}`, signal };
    await whenPortsAreFree(() =>
      callEngine(manager, (docker) => docker.createService(spec), request),
    );
    return `Created.${note}`;
  }
  const id = textAt(findDefinition(live.target.definitions, 'service', name)?.value, 'ID') ?? '';
  await whenPortsAreFree(() =>
    updateObject(work, 'service', id, `update the service ${name}`, (now) =>
      isRepeated ? forced(spec, now) : spec,
    ),
  );
  return `Updated.${note}`;
}

export function specToStart(spec: JsonObject, start: ServiceStart, now: Date): JsonObject {
  if (start === 'running') return spec;
  if (start === 'stopped') return withoutTasks(spec) ?? spec;
  const by = start === 'held' ? HOLDER : FINISHED_STOPPER;
  return asStopped(spec, { since: now.toISOString(), by }) ?? spec;
}

function idleText(name: string, spec: JsonObject, start: 'finished' | 'stopped'): string {
  const state = start === 'finished' ? 'It does not run again.' : 'It is kept stopped.';
  const command = startCommand(name, spec);
  return command === undefined ? state : `${state} To start it: ${command}`;
}

/** As `docker service update --force`. */
function forced(spec: JsonObject, now: JsonObject): JsonObject {
  const ForceUpdate = Number(objectAt(now, 'Spec', 'TaskTemplate').ForceUpdate ?? 0) + 1;
  return { ...spec, TaskTemplate: { ...objectAt(spec, 'TaskTemplate'), ForceUpdate } };
}

async function freePorts(work: ChangeTask, ports: string[], yielding: readonly string[]) {
  for (const { kind, name, value } of work.live.target.definitions) {
    if (kind !== 'service' || !yielding.includes(name)) continue;
    if (!publishedPorts(value.Spec).some((port) => ports.includes(port))) continue;
    const purpose = `update the service ${name}`;
    await updateObject(work, 'service', textAt(value, 'ID') ?? '', purpose, (now) =>
      withoutPorts(objectAt(now, 'Spec'), ports),
    );
  }
}

/** The swarm frees a port a moment after the update that gives it up. */
export function whenPortsAreFree<T>(write: () => Promise<T>): Promise<T> {
  const isTaken = (error: unknown) =>
    error instanceof EngineStatusError && /port .* is already in use/.test(error.engineMessage);
  return retry(write, fixedPauses(isTaken, { attempts: 20, pauseMs: 100 }));
}

export async function deleteService(
  manager: DockerEngine,
  { name, value }: Definition,
  signal: AbortSignal,
): Promise<void> {
  const id = textAt(value, 'ID') ?? '';
  const request = { purpose: `delete the service ${name}`, signal };
  await unlessNotFound(callEngine(manager, (docker) => docker.getService(id).remove(), request));
}
