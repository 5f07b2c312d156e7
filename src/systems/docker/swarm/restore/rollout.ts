/* Whether the tasks of a service have its present spec. Swarm can pause an update, or revert it. */
import { objectAt, omitKeys, textAt, valueAt } from '../../../shared/jsonValues';
import type { TargetNode } from '../../changes/model';
import { differingPaths, nameMapOf, portable } from '../../objects/portable';

const NANOS_PER_MS = 1e6;

export interface Rollout {
  /** The number of tasks that still run with another spec. */
  outdated: number;
  /** Swarm still replaces tasks, or may still revert the update. */
  isUnderWay: boolean;
  isReverted: boolean;
  /** Why Swarm has given up the update. */
  problem: string | undefined;
  /** How long the update may stand still by its own settings. */
  pauseMs: number;
}

/** @param tasks those of the service */
export function rolloutOf(
  service: unknown,
  tasks: readonly unknown[],
  nodes: readonly TargetNode[],
): Rollout {
  // A node that is down never reports the end of its tasks.
  const isUp = (task: unknown) =>
    nodes.find(({ id }) => id === textAt(task, 'NodeID'))?.isDown !== true;
  const outdated = tasks.filter(
    (task) =>
      /^(starting|running)$/.test(textAt(task, 'Status', 'State') ?? '') &&
      isUp(task) &&
      !hasSpecOf(task, service),
  ).length;
  const state = textAt(service, 'UpdateStatus', 'State') ?? '';
  const message = textAt(service, 'UpdateStatus', 'Message') ?? 'no reason given';
  const { FailureAction, Delay, Monitor } = objectAt(service, 'Spec', 'UpdateConfig');
  const isReverted = state.startsWith('rollback_');
  const hasPaused = state.endsWith('paused') && outdated > 0;
  const problem = isReverted
    ? `Swarm has reverted it to the release from before the restore (${message}). See its log, then restore again.`
    : `Swarm has paused its update, and tasks of another release still run (${message}). See its log, then restore again.`;
  return {
    outdated,
    isUnderWay: state === 'updating' && (outdated > 0 || FailureAction === 'rollback'),
    isReverted,
    problem: isReverted || hasPaused ? problem : undefined,
    pauseMs: (Number(Delay ?? 0) + Number(Monitor ?? 0)) / NANOS_PER_MS,
  };
}

/** Swarm keeps a task whose node also meets the new placement. */
export function hasSpecOf(task: unknown, service: unknown): boolean {
  const formOf = (template: unknown) => {
    const TaskTemplate = omitKeys(objectAt(template), 'Placement');
    const value = { Spec: { TaskTemplate } };
    return portable({ id: '', kind: 'service', name: '', value }, nameMapOf([]));
  };
  const forcedOf = (template: unknown) => Number(valueAt(template, 'ForceUpdate') ?? 0);
  if (forcedOf(valueAt(task, 'Spec')) !== forcedOf(valueAt(service, 'Spec', 'TaskTemplate')))
    return false;
  const wanted = formOf(valueAt(service, 'Spec', 'TaskTemplate'));
  return differingPaths(wanted, formOf(valueAt(task, 'Spec'))).length === 0;
}
