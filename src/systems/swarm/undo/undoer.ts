import { createHmac } from 'node:crypto';
import { applicableLines, blocker, info, warning } from '../../../core/planLines';
import type { PlanLine } from '../../../core/plan';
import type { PreparedUndo, RunContext, Undoer, UndoRequest } from '../../../core/ports';
import { listText } from '../../../text/figures';
import type { ClusterEngines } from '../../shared/docker/cluster/engines';
import { textAt } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { findImages } from '../restore/plan/planChanges';
import { decideUndo, type UndoSteps } from './decideUndo';
import { reachManager, SPARE_LABEL } from './replaceConfig';
import {
  comparableText,
  definitionOf,
  haveSameData,
  idOf,
  newNameOf,
  stateOf,
  withSpec,
} from './swarmState';
import type { SwarmState } from './swarmState';
import { UndoRun } from './undoRun';

/** Undoes changes of a swarm's services and configs. */
export function createUndoer(connections: ClusterEngines): Undoer {
  return {
    version: (now) => versionOf(definitionOf(now), stateOf(now)),
    same: (one, other) => Promise.resolve(isSameAt(one.path, stateOf(one), stateOf(other))),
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
  const [first, second] = [one.at(path), other.at(path)];
  if (first?.kind !== 'service' || second === undefined) return false;
  const oldNames = new Map<string, string>();
  for (const name of other.configsOf(second)) {
    const [config, kept] = [other.config(name), one.config(name)];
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

async function prepare(
  connections: ClusterEngines,
  request: UndoRequest,
  context: RunContext,
): Promise<PreparedUndo> {
  const now = stateOf(request.now);
  const paths = request.writes.map(({ path }) => path);
  const { steps, notes } = decideUndo(paths, stateOf(request.from), now);
  const images = await findMissingImages(connections, steps, context);
  let run: UndoRun | undefined;
  return {
    items: undoLines(steps, now, images),
    notes,
    async write(report, writing, stop) {
      run = new UndoRun(connections, await reachManager(connections, writing), now, writing, stop);
      await run.run(steps, report);
    },
    isAsWritten(path, after) {
      const spec = run?.written.get(path);
      if (spec === undefined || after === undefined) return Promise.resolve(spec === after);
      const [definition, { names }] = [definitionOf(after), stateOf(after)];
      const sent = comparableText(withSpec(definition, spec), names);
      return Promise.resolve(sent === comparableText(definition, names));
    },
  };
}

/** Lists the images that come back into use, and that neither an engine nor their registry has. */
async function findMissingImages(
  connections: ClusterEngines,
  { writeServices }: UndoSteps,
  context: RunContext,
): Promise<string[]> {
  const imageOf = (service: Definition | undefined) =>
    textAt(service?.value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image');
  const images = writeServices.flatMap(({ definition, now }) =>
    imageOf(definition) === imageOf(now) ? [] : (imageOf(definition) ?? []),
  );
  if (images.length === 0) return [];
  const reached = await connections.reach(context.signal, context.log);
  const found = await findImages(images, reached, context);
  return [...found].flatMap(([image, state]) => (state === 'missing' ? image : []));
}

export function undoLines(
  steps: UndoSteps,
  now: SwarmState,
  missingImages: readonly string[],
): PlanLine[] {
  const { createConfigs, writeServices, deleteServices, deleteConfigs } = steps;
  const deleted = [deleteServices, deleteConfigs, steps.replaceBefore, steps.replaceAfter].flat();
  const spares = now.definitions.flatMap(({ kind, name, value }) => {
    const of = kind === 'config' ? textAt(value, 'Spec', 'Labels', SPARE_LABEL) : undefined;
    return of === undefined ? [] : { name, of };
  });
  return applicableLines(
    now.at('swarm') === undefined &&
      createConfigs.length + writeServices.length > 0 &&
      blocker(
        'swarm.notInSwarm',
        'The engine is in no swarm',
        'Restore the earlier backup instead. A restore can create a swarm.',
      ),
    missingImages.length > 0 &&
      warning(
        'swarm.imageMissing',
        `Not found on an engine or in a registry: ${listText(missingImages)}`,
        'Without its image, no task of a service can start. If the registry needs a login, pull the image on the nodes first.',
      ),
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
