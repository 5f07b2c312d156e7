// An undo has no checks of its own for what a restore checks too: it describes itself as a restore, and asks that plan.
import type { BackupScope } from '../../../../core/model/model';
import type { PlanLine, PlannedChange } from '../../../../core/model/plan';
import type { RunContext, UndoNote, UndoRequest, PlannedData } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { shellWord } from '../../../../text/escape';
import { objectAt, pickKeys, valueAt } from '../../../shared/jsonValues';
import type { ClusterEngines } from '../../cluster/engines';
import type { Definition, SwarmManifest } from '../../archive/layout';
import { BLOCKER_CODES, type PlanInput, type Planning } from '../../changes/model';
import { serviceImage, serviceRules } from '../../swarm/restore/decideService';
import { expectedService } from '../../changes/expectedState';
import { otherSwarmNotices, restorePlanNotices } from '../plan/notices';
import { findImages } from '../../changes/images/findImages';
import { safetyBackupScope } from '../planChanges';
import { emptyPlanning } from '../plan/planner';
import { readTarget } from '../../changes/target';
import { serviceUser } from '../../swarm/restore/holdServices';
import type { FutureService, UndoSteps } from './undoSteps';
import { stateOf, comparableText, withSpec } from './swarmState';
import { backupNodeNames } from '../../changes/targetNode';
import { finishedNotices } from '../plan/idleNotices';

/** The lines of a restore that mean something else in an undo. `false`: it is about something that an undo leaves alone. */
const LINES_IN_UNDO: Readonly<Record<string, Partial<PlanLine> | false>> = {
  'swarm.autolock': false,
  'swarm.raftNotUsed': false,
  'swarm.notInSwarm': {
    detail: 'Restore the earlier backup instead. A restore can create a swarm.',
    questions: [],
  },
  // Unlike a restore, an undo deletes what the earlier backup lacks.
  'swarm.otherSwarm': {
    severity: 'warning',
    detail: 'Make sure that these are the right backups.',
  },
  'swarm.engineVersion': { detail: 'An older engine may ignore newer settings.' },
  'swarm.containersReplaced': { title: 'Containers of the services are replaced or deleted' },
  // An undo restores no data, and saves these volumes in a backup of their own.
  'swarm.unnamedDeleted': { severity: 'warning' },
  'swarm.unnamedNotRestored': false,
};

const NEXT_STEPS: Readonly<Record<string, string>> = {
  [BLOCKER_CODES.modeDiffers]: 'Then undo again, and overwrite the conflict.',
  [BLOCKER_CODES.portTaken]: 'Give that service another port, then undo again.',
  [BLOCKER_CODES.volumeMissing]: 'To get the files back, restore the volume first.',
};

/** Reads what a restore of the earlier backup would be planned with. */
export async function readPlanInput(
  connections: ClusterEngines,
  { writes, choices: given, ...trees }: UndoRequest,
  context: RunContext,
): Promise<PlanInput> {
  const from = stateOf(trees.from);
  const now = stateOf(trees.now);
  const { definitions, names, manifest } = from;
  if (manifest === undefined) throw new Error('This is not a swarm backup.');
  // An undo neither creates a swarm nor moves anything to another node.
  const ownNodes = [...backupNodeNames(from)].map((name) => [`node:${name}`, name] as const);
  const answers = { ...given.answers, ...Object.fromEntries(ownNodes), initSwarm: '' };
  const choices = { ...given, answers };
  const imageOf = (service: Definition | undefined) =>
    service && serviceImage(service, { choices });
  const returning = writes.flatMap(({ path }) => {
    const image = imageOf(from.at(path));
    return image === undefined || image === imageOf(now.at(path)) ? [] : image;
  });
  const reached = await connections.reach(context.signal, context.log);
  return {
    source: { manifest, definitions, names, contents: new Map(), dumps: new Map(), secrets: {} },
    target: (await readTarget(reached, context)).target,
    facts: { images: await findImages(returning, reached, context), contents: new Map() },
    choices,
    payloads: {},
  };
}

/**
 * Returns what a restore says about writing a service.
 *
 * @param future the services and configs that the service finds when the undo is done
 */
export function checkService(
  { definition, now }: FutureService,
  future: readonly Definition[],
  input: PlanInput,
): UndoNote {
  const others = input.target.definitions.filter(
    ({ kind }) => kind !== 'service' && kind !== 'config',
  );
  const target = { ...input.target, definitions: [...others, ...future] };
  const planning = emptyPlanning({ ...input, target });
  const rules = serviceRules(definition, planning);
  const { action, code, reason, acceptable } =
    (now && rules.refusal(now)) ?? rules.create(definition.name, false);
  if (code === undefined) return defined({ reason });
  // A service that is written despite a blocker: the user has accepted it.
  if (action !== 'cannot') return { blocker: code, acceptable: true, ...defined({ reason }) };
  const next =
    code === BLOCKER_CODES.dependencyMissing
      ? restoreMissingText(definition, planning)
      : NEXT_STEPS[code];
  const text = [reason, next].filter(Boolean).join(' ');
  return { cannot: true, blocker: code, reason: text, ...defined({ acceptable }) };
}

function restoreMissingText(service: Definition, planning: Planning): string {
  const options = expectedService(service, service.name, planning).missing.flatMap(
    ({ kind, name }) => (kind === 'node' ? [] : `--only ${shellWord(`${kind}/${name}`)}`),
  );
  return `Create what is missing, or restore it from the earlier backup (restore ${options.join(' ')}), then undo again.`;
}

/** @param later the manifest of the later backup */
export function restoreLines(
  steps: UndoSteps,
  input: PlanInput,
  later: SwarmManifest | undefined,
): PlanLine[] {
  const changes = asRestoreChanges(steps);
  const lines = [
    ...restorePlanNotices(input, changes, []),
    ...finishedNotices(changes, emptyPlanning(input)),
  ];
  if (later !== undefined && later.swarm?.id !== input.source.manifest.swarm?.id) {
    const isNew = ({ code }: PlanLine) => !lines.some((line) => line.code === code);
    lines.push(...otherSwarmNotices(later, input.target).filter(isNew));
  }
  return lines.flatMap((line) => {
    const inUndo = LINES_IN_UNDO[line.code];
    return inUndo === false ? [] : { ...line, ...inUndo };
  });
}

/** Returns the scope of a backup of the volumes that Docker deletes with the containers, if there are any. */
export function deletedDataScope(steps: UndoSteps, input: PlanInput): BackupScope | undefined {
  const losing = asRestoreChanges(steps).filter(
    ({ kind, name }) => kind === 'service' && input.target.unnamedVolumes?.has(name) === true,
  );
  const scope = safetyBackupScope(losing, input);
  return scope.only && scope;
}

/** Whether Docker replaces the tasks of a service that exists. */
function getsNewTasks(
  { definition, state, now, configs }: FutureService,
  target: PlanInput['target'],
): boolean {
  if (now === undefined) return false;
  const tasksOf = (service: Definition, names: typeof target.names) => {
    const spec = pickKeys(objectAt(service.value, 'Spec'), 'TaskTemplate');
    return comparableText(withSpec(service, spec), names);
  };
  const getsConfig = [...configs].some(([named, used]) => named !== used);
  return getsConfig || tasksOf(definition, state.names) !== tasksOf(now, target.names);
}

/** Returns which of these services stop or restart when they are written. */
export function interruptions(services: readonly FutureService[], { target }: PlanInput): UndoNote {
  const runs = (service: Definition | undefined) =>
    service !== undefined && valueAt(service.value, 'Spec', 'Mode', 'Replicated', 'Replicas') !== 0;
  const running = services.filter(({ now }) => runs(now));
  const stops = running.filter(({ definition }) => !runs(definition)).map(({ path }) => path);
  const restarts = running
    .filter((one) => runs(one.definition) && getsNewTasks(one, target))
    .map(({ path }) => path);
  return { ...(stops.length > 0 && { stops }), ...(restarts.length > 0 && { restarts }) };
}

/** Lists the services to stop before `deletedDataScope` is saved. One whose tasks go on running keeps its volumes. */
export function plannedStops(steps: UndoSteps, { target }: PlanInput): PlannedData | undefined {
  const replaced = steps.writeServices.flatMap((one) =>
    one.now && getsNewTasks(one, target) ? one.now : [],
  );
  const users = [...steps.deleteServices, ...replaced]
    .filter(({ name }) => target.unnamedVolumes?.has(name))
    .map((service) => serviceUser(service, []));
  return users.length === 0 ? undefined : { places: [], users, records: target.records ?? [] };
}

/** A deleted service counts as updated, because both lose their containers. */
function asRestoreChanges(steps: UndoSteps): PlannedChange[] {
  const change = ({ id, kind, name }: Definition, exists: boolean): PlannedChange => {
    return { id, kind, name, action: exists ? 'update' : 'create', chosen: true };
  };
  return [
    ...steps.createConfigs.map((config) => change(config, false)),
    ...steps.writeServices.map(({ definition, now }) => change(definition, now !== undefined)),
    ...steps.deleteServices.map((service) => change(service, true)),
  ];
}
