import { createHmac } from 'node:crypto';
import { applicableLines, info, warning } from '../../../../core/model/planLines';
import type { PlanLine } from '../../../../core/model/plan';
import type {
  PreparedUndo,
  RunContext,
  Undoer,
  UndoRequest,
  UndoWrite,
} from '../../../../core/ports';
import { shellWord } from '../../../../text/escape';
import type { ClusterEngines } from '../../cluster/engines';
import { textAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { serviceOptions } from '../../changes/expectedState';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';
import { decideUndo } from './decideUndo';
import { reachManager, SPARE_LABEL } from './replaceConfig';
import { deletedDataScope, plannedStops, readPlanInput, restoreLines } from './restoreChecks';
import {
  comparableText,
  definitionOf,
  haveSameData,
  idOf,
  newNameOf,
  stateOf,
  SwarmState,
  withSpec,
} from './swarmState';
import { UndoRun } from './undoRun';
import type { UndoSteps } from './undoSteps';
import { RUN_FINISHED } from '../../changes/idlePrograms';
import { answeredYes } from '../../changes/model';

/** Undoes changes of a swarm's services and configs. */
export function createUndoer(connections: ClusterEngines): Undoer {
  return {
    version: (now) => versionOf(definitionOf(now), stateOf(now)),
    same: (one, other) =>
      Promise.resolve(one.kind === 'service' && isSameAt(one.path, stateOf(one), stateOf(other))),
    otherKindReason,
    partOf,
    prepare: (request, context) => prepare(connections, request, context),
  };
}

/**
 * The engine's own version also grows during a rolling update, so this is a checksum of the definition. Its key is not
 * in the plan, so a password in the definition can't be guessed from it.
 */
export function versionOf(definition: Definition, { names }: SwarmState): string {
  const key = `${idOf(definition) ?? ''} ${textAt(definition.value, 'CreatedAt') ?? ''}`;
  const checksum = createHmac('sha256', key).update(comparableText(definition, names));
  return checksum.digest('hex').slice(0, 16);
}

/**
 * Whether a service is the same in two states, although its fingerprints differ: a partial backup has no names for
 * nodes, and an undo may have moved the service in `one` to a new config with the value in `other`.
 */
export function isSameAt(path: string, one: SwarmState, other: SwarmState): boolean {
  const first = one.at(path);
  const second = other.at(path);
  if (first?.kind !== 'service' || second === undefined) return false;
  const oldNames = new Map<string, string>();
  for (const name of other.configsOf(second)) {
    const config = other.config(name);
    const kept = one.config(name);
    if (config && !(kept && haveSameData(kept, config))) oldNames.set(newNameOf(config), name);
  }
  const node = new Map([...one.names.node, ...other.names.node]);
  const textOf = (service: Definition, state: SwarmState, names?: Map<string, string>) => {
    const { body } = state.specFor(service, state, (used) => {
      const name = names?.get(used) ?? used;
      return { id: name, name };
    });
    return comparableText(withSpec(service, body), { ...state.names, node });
  };
  return textOf(first, one, oldNames) === textOf(second, other);
}

export function partOf({ path, from, to }: UndoWrite): string | undefined {
  const [stack] = [from, to].flatMap(
    (one) => (one?.model instanceof SwarmState && one.model.at(path)?.stack) || [],
  );
  return stack && `stack/${stack}`;
}

function otherKindReason({ path, kind, from, to }: UndoWrite): string | undefined {
  if (kind === 'secret' && from && to && idOf(definitionOf(from)) !== idOf(definitionOf(to)))
    return `It was deleted and created again, so its value may differ. An undo can't change a secret. Restore it and its services from the earlier backup with --conflict ${shellWord(`${path}=replace`)}, and add --secret if that backup lacks the value.`;
  if (kind === 'volume' && isUnnamedVolume(path.slice(path.lastIndexOf('/') + 1)))
    return 'It has no name. Docker creates and deletes it with the container of its task.';
  return undefined;
}

async function prepare(
  connections: ClusterEngines,
  request: UndoRequest,
  context: RunContext,
): Promise<PreparedUndo> {
  const now = stateOf(request.now);
  const paths = request.writes.map(({ path }) => path);
  const input = await readPlanInput(connections, request, context);
  const { steps, notes } = decideUndo(paths, stateOf(request.from), now, input);
  let run: UndoRun | undefined;
  return {
    items: [...restoreLines(steps, input, stateOf(request.to).manifest), ...undoLines(steps, now)],
    notes,
    deletedData: deletedDataScope(steps, input),
    data: plannedStops(steps, input),
    async write(report, writing, stop) {
      const manager = await reachManager(connections, writing);
      const runsFinished = answeredYes(input.choices, RUN_FINISHED);
      const options = { ...serviceOptions(input), runsFinished };
      run = new UndoRun(connections, manager, now, writing, stop, options);
      await run.run(steps, report);
    },
    isAsWritten(path, after) {
      const spec = run?.written.get(path);
      if (spec === undefined || after === undefined) return Promise.resolve(spec === after);
      const definition = definitionOf(after);
      const { names } = stateOf(after);
      const sent = comparableText(withSpec(definition, spec), names);
      return Promise.resolve(sent === comparableText(definition, names));
    },
  };
}

/** Returns the lines that only an undo has. */
function undoLines(steps: UndoSteps, now: SwarmState): PlanLine[] {
  const { writeServices, deleteServices, deleteConfigs } = steps;
  const deleted = [deleteServices, deleteConfigs, steps.replaceBefore, steps.replaceAfter].flat();
  const spares = now.definitions.flatMap(({ kind, name, value }) => {
    const of = kind === 'config' ? textAt(value, 'Spec', 'Labels', SPARE_LABEL) : undefined;
    return of === undefined ? [] : { name, of };
  });
  return applicableLines(
    ...spares.map(({ name, of }) =>
      warning(
        'swarm.undoInterrupted',
        `An undo was interrupted while it replaced the config ${of}`,
        `The value from before that undo is in the config ${name}. The next backup on the machine that ran the undo creates ${of} again if it is missing, and deletes ${name}.`,
      ),
    ),
    writeServices.some((one) => one.now !== undefined) &&
      info(
        'swarm.undoRestarts',
        'Docker restarts the tasks of a service whose task settings change',
        "It follows the service's update settings. The undo does not wait for the new tasks.",
      ),
    deleted.length > 0 &&
      info(
        'swarm.undoWithoutCheck',
        'Docker has no check-and-set for deleting',
        'Each service or config is read again just before it is deleted. A change between these two requests is lost.',
      ),
  );
}
