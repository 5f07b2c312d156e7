import { textAt } from '../../../shared/jsonValues';
import { poll } from '../../changes/changeTask';
import { answeredYes, BLOCKER_CODES, type TargetNode } from '../../changes/model';
import { WITHOUT_CONTAINERS } from '../../changes/rehearsal';
import { serviceStatesSchema } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import { listTasks } from '../../inventory/volumes';
import { keptServices, localMountsOf, type LocalMount } from '../../swarm/restore/localData';
import { isMatchingService } from '../../swarm/restore/matchingServices';
import { dataProblem } from '../../swarm/restore/taskProblems';
import { taskTrouble } from '../../swarm/restore/taskTrouble';
import type { RunState } from './runState';

/** The time that services get to start before the restore ends. */
const START_TIMEOUT_SECONDS = 30;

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
}

type Tasks = Awaited<ReturnType<typeof listTasks>>;

/**
 * Waits briefly for the services that were restored, got data, or already matched the backup. Reports how many tasks
 * run, and their problems.
 *
 * @returns the names of the services with a problem
 */
export async function reportTasks(run: RunState): Promise<string[]> {
  const { live, results, request } = run;
  const { signal, progress, clock } = run.context;
  const manager = live.reached.manager?.engine;
  // Nothing runs in a rehearsal.
  if (manager === undefined || answeredYes(request.choices, WITHOUT_CONTAINERS)) return [];
  const watched = watchedServices(run);
  if (watched.length === 0) return [];
  const { nodes } = live.target;
  let states: ReturnType<typeof stateOf>[] = [];
  const haveSettled = async () => {
    const listed = await callEngine(
      manager,
      (docker) => docker.listServices({ status: true }),
      { purpose: 'see whether its services run', signal },
      serviceStatesSchema,
    );
    const tasks = await listTasks(manager, signal);
    states = watched.map((service) => {
      const found = listed.find(({ Spec }) => Spec.Name === service.name);
      const own = tasks.filter(({ ServiceID }) => ServiceID === textAt(found, 'ID'));
      return stateOf(service, own, found?.ServiceStatus?.DesiredTasks, nodes, clock.now());
    });
    const done = states.filter(({ isSettled }) => isSettled).length;
    const phase = `Waiting for services: ${done} of ${states.length} running`;
    progress({ phase, done, total: states.length, unit: 'records' });
    return done === states.length || undefined;
  };
  const seconds = nodes.every(({ isUnavailable }) => isUnavailable) ? 1 : START_TIMEOUT_SECONDS;
  await poll(haveSettled, { seconds, signal });
  for (const { name, resultId, goal, running, desired, problem } of states) {
    if (goal === 'running') results.appendMessage(resultId, `${running} of ${desired} tasks run.`);
    const subject = resultId.startsWith('service/') ? '' : `Service ${name}: `;
    if (problem !== undefined) results.addProblem(resultId, `${subject}${problem}`);
  }
  return states.flatMap(({ name, problem }) => (problem === undefined ? [] : name));
}

function watchedServices(run: RunState): WatchedService[] {
  const { active, results, planning } = run;
  const done = active.filter(({ id }) => results.isDone(id));
  const restored = done
    .filter(({ kind }) => kind === 'service')
    .map(({ id, name, target, code }): WatchedService => ({
      name: target ?? name,
      resultId: id,
      mounts: localMountsOf(run.definition(id), planning),
      goal: goalAfter(code),
    }));
  const matching = run.request.changes.filter(isMatchingService);
  const matchingNames = new Set(matching.map(({ name, target }) => target ?? name));
  const kept = keptServices(done, planning).map(({ service, changeId }): WatchedService => ({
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

/** @param reported the number of desired tasks. Engines before API 1.41 do not report it. */
function stateOf(
  service: WatchedService,
  tasks: Tasks,
  reported: number | undefined,
  nodes: readonly TargetNode[],
  now: Date,
) {
  const current = tasks.filter(({ DesiredState }) => DesiredState !== 'remove');
  const wanted = current.filter(({ DesiredState }) => DesiredState !== 'shutdown');
  const desired = reported ?? wanted.length;
  const running = wanted.filter(({ Status }) => Status?.State === 'running').length;
  const trouble = taskTrouble(tasks, desired, now);
  const mustStart = service.goal === 'running' || service.matchesBackup;
  const rejection = mustStart ? trouble.rejection : undefined;
  const [missedData] = service.mounts.flatMap((mount) => dataProblem(wanted, mount, nodes) ?? []);
  const problem = trouble.pending ?? missedData ?? rejection;
  const isScheduled =
    current.length >= desired &&
    wanted.every((task) => task.NodeID || textAt(task, 'Status', 'Err'));
  const goals = {
    pending: isScheduled,
    assigned: isScheduled && problem === undefined,
    running: running >= desired && problem === undefined,
    untroubled: problem === undefined,
  };
  return { ...service, running, desired, problem, isSettled: goals[service.goal] };
}
