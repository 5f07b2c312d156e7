import { poll } from '../../../../core/util/poll';
import { textAt, valueAt } from '../../../shared/jsonValues';
import { isKeptStopped, staysFinished } from '../../changes/idlePrograms';
import { BLOCKER_CODES, type TargetNode } from '../../changes/model';
import { isRehearsal } from '../../changes/rehearsal';
import { serviceStatesSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import { listTasks } from '../../inventory/runningTasks';
import { keptServices, localMountsOf, type LocalMount } from '../../swarm/restore/localData';
import { isMatchingService } from '../../swarm/restore/matchingServices';
import { dataProblem } from '../../swarm/restore/taskProblems';
import { taskTrouble } from '../../swarm/restore/taskTrouble';
import type { RunState } from './runState';
import { hasSpecOf, rolloutOf } from '../../swarm/restore/rollout';
import { isFinished } from '../../objects/serviceMode';

/** The time that services get to start before the restore ends. */
const START_MS = 30_000;
/** The time that a rolling update gets for its next task, which may have to pull an image and to become healthy. */
const STEP_MS = 180_000;

interface WatchedService {
  name: string;
  /** The result that reports on it. */
  resultId: string;
  mounts: LocalMount[];
  /**
   * How far its tasks are expected to get. `watchStarts` waits for the start of a service that was kept. `untroubled` is
   * for a service that the restore has not touched: it may be starting, or have completed.
   */
  goal: 'pending' | 'assigned' | 'running' | 'untroubled';
  /** It is selected, and already matched the backup. */
  matchesBackup?: boolean;
  /** The restore has written its spec. */
  isWritten?: boolean;
}

type Tasks = Awaited<ReturnType<typeof listTasks>>;

/**
 * Waits briefly for the services that were restored, got data, or already matched the backup. Reports how many tasks
 * run, and their problems.
 *
 * @returns the names of the services with a problem
 */
export async function reportTasks(run: RunState): Promise<string[]> {
  const states = await awaitStates(run, watchedServices(run));
  for (const { name, resultId, goal, running, completed, desired, problem } of states) {
    if (goal === 'running') {
      const hasFinished = completed > 0 && running === 0;
      const text = hasFinished ? 'It has finished.' : `${running} of ${desired} tasks run.`;
      run.results.appendMessage(resultId, text);
    }
    const subject = resultId.startsWith('service/') ? '' : `Service ${name}: `;
    if (problem !== undefined) run.results.addProblem(resultId, `${subject}${problem}`);
  }
  return states.flatMap(({ name, problem }) => (problem === undefined ? [] : name));
}

/** Waits briefly until services that the restore has started run, and returns their states. */
export function awaitServices(run: RunState, names: readonly string[]) {
  const isWritten = (name: string) =>
    run.active.some(
      (change) => change.kind === 'service' && (change.target ?? change.name) === name,
    );
  return awaitStates(
    run,
    names.map((name) => ({
      name,
      resultId: '',
      mounts: [],
      goal: 'running',
      isWritten: isWritten(name),
    })),
  );
}

/** A rolling update is awaited for as long as it makes progress. */
async function awaitStates({ live, request, context }: RunState, watched: WatchedService[]) {
  const { signal, progress, clock } = context;
  const manager = live.reached.manager?.engine;
  // Nothing runs in a rehearsal.
  if (manager === undefined || isRehearsal(request.choices) || watched.length === 0) return [];
  const { nodes } = live.target;
  const startMs = nodes.every(({ isUnavailable }) => isUnavailable) ? 1000 : START_MS;
  let step = { figures: '', since: 0 };
  const began = performance.now();
  const read = async () => {
    const [listed, tasks] = await Promise.all([
      callEngine(
        manager,
        (docker) => docker.listServices({ status: true }),
        { purpose: 'see whether its services run', signal },
        serviceStatesSchema,
      ),
      listTasks(manager, signal),
    ]);
    const states = watched.map((service) => {
      const found = listed.find(({ Spec }) => Spec.Name === service.name);
      const own = tasks.filter(({ ServiceID }) => ServiceID === textAt(found, 'ID'));
      return stateOf(service, found, own, nodes, clock.now());
    });
    const open = states.filter(({ isSettled }) => !isSettled);
    const done = states.length - open.length;
    const phase = `Waiting for services: ${done} of ${states.length} running`;
    progress({ phase, done, total: states.length, unit: 'records' });
    const now = performance.now();
    const figures = states.map(({ outdated }) => outdated).join();
    if (figures !== step.figures) step = { figures, since: now };
    const isPatient = ({ isRolling, pauseMs }: (typeof states)[number]) =>
      now - began < startMs || (isRolling && now - step.since < STEP_MS + pauseMs);
    return open.some(isPatient) ? undefined : states;
  };
  return (await poll(read, { seconds: Infinity, signal })) ?? [];
}

function watchedServices(run: RunState): WatchedService[] {
  const { active, results, planning } = run;
  const done = active.filter(({ id }) => results.isDone(id));
  const restored = done
    .filter(({ kind }) => kind === 'service')
    .filter(({ id }) => {
      const saved = run.definition(id);
      return !staysFinished(saved, planning) && !isKeptStopped(saved, planning.choices);
    })
    .map(({ id, name, target, code }): WatchedService => ({
      name: target ?? name,
      resultId: id,
      mounts: localMountsOf(run.definition(id), planning),
      goal: goalAfter(code),
      isWritten: true,
    }));
  const matching = run.request.changes.filter(isMatchingService);
  const matchingNames = new Set(matching.map(({ name, target }) => target ?? name));
  const isDeleted = (id: string) => results.isDone(id) && !done.some((change) => change.id === id);
  const kept = keptServices(done, planning)
    .filter(({ service }) => !isFinished(service) && !isDeleted(service.id))
    .map(({ service, changeId }): WatchedService => ({
      name: service.name,
      resultId: results.has(service.id) ? service.id : changeId,
      mounts: localMountsOf(service, planning),
      goal: 'assigned',
      matchesBackup: matchingNames.has(service.name),
    }));
  const untouched = matching
    .map(({ id, name, target }): WatchedService => ({
      name: target ?? name,
      resultId: id,
      mounts: [],
      goal: 'untroubled',
      matchesBackup: true,
    }))
    .filter(({ name }) => !kept.some((service) => service.name === name));
  return [...restored, ...kept, ...untouched];
}

/** @param code the blocker that the user has accepted */
function goalAfter(code: string | undefined): WatchedService['goal'] {
  const cannotStart = code === BLOCKER_CODES.nodeLabelGone || code === BLOCKER_CODES.imageMissing;
  return cannotStart ? 'pending' : 'running';
}

function stateOf(
  service: WatchedService,
  listed: unknown,
  tasks: Tasks,
  nodes: readonly TargetNode[],
  now: Date,
) {
  const iteration = valueAt(listed, 'JobStatus', 'JobIteration', 'Index');
  const current = tasks.filter(
    (task) =>
      task.DesiredState !== 'remove' && valueAt(task, 'JobIteration', 'Index') === iteration,
  );
  const wanted = current.filter(({ DesiredState }) => DesiredState !== 'shutdown');
  // Engines before API 1.41 do not report it.
  const desired = Number(valueAt(listed, 'ServiceStatus', 'DesiredTasks') ?? wanted.length);
  const running = wanted.filter(({ Status }) => Status?.State === 'running').length;
  const isJob = valueAt(listed, 'JobStatus') !== undefined;
  const condition = textAt(listed, 'Spec', 'TaskTemplate', 'RestartPolicy', 'Condition') ?? 'any';
  const ended =
    isJob || condition !== 'any' ? current.filter((task) => hasSpecOf(task, listed)) : [];
  const completed = ended.filter(({ Status }) => Status?.State === 'complete').length;
  const trouble = taskTrouble(tasks, desired, now);
  const mustStart = service.goal === 'running' || service.matchesBackup;
  const rejection = mustStart ? trouble.rejection : undefined;
  const [missedData] = service.mounts.flatMap((mount) => dataProblem(wanted, mount, nodes) ?? []);
  const rollout = rolloutOf(
    service.isWritten ? listed : undefined,
    service.isWritten ? tasks : [],
    nodes,
  );
  const failed = ended.findLast(({ Status }) => Status?.State === 'failed');
  const failure =
    service.isWritten && failed && running + completed === 0 && (isJob || condition === 'none')
      ? `A task has failed (${textAt(failed, 'Status', 'Err') ?? 'no reason given'}): see its log.`
      : undefined;
  const obstacle = trouble.pending ?? missedData ?? rejection;
  const isRolling = rollout.isUnderWay || rollout.outdated > 0;
  const isScheduled =
    current.length >= desired &&
    wanted.every((task) => task.NodeID || textAt(task, 'Status', 'Err'));
  const hasRun = isJob ? completed >= Math.max(desired, 1) : running + completed >= desired;
  const goals = {
    pending: isScheduled,
    assigned: isScheduled && obstacle === undefined,
    running: hasRun && obstacle === undefined && !isRolling,
    untroubled: obstacle === undefined,
  };
  const unfinished =
    isRolling && service.goal === 'running'
      ? 'Its update has not ended. See docker service ps, then restore again.'
      : undefined;
  return {
    ...service,
    ...rollout,
    running,
    completed,
    desired,
    isRolling: isRolling && obstacle === undefined,
    problem: rollout.problem ?? obstacle ?? failure ?? unfinished,
    isSettled: goals[service.goal] || (rollout.problem ?? failure) !== undefined,
  };
}
