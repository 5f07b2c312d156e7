import type { RestoreChoices } from '../../../../core/model/model';
import { stoppedNames, stopsOf } from '../../../../core/model/changeGuards';
import type { EngineDumpChange } from '../../../../core/model/changeTypes';
import { applicableLines, warning } from '../../../../core/model/planLines';
import type {
  ItemisedPlan,
  ItemisedRequest,
  PlannedData,
  RunContext,
} from '../../../../core/ports';
import { isActiveChange, isChosen, selectorOfId } from '../../../../core/model/restoreChoices';
import { defined } from '../../../../core/util/defined';
import { listText, truncatedListText } from '../../../../text/figures';
import { inexactDumpLines, loadLine } from '../../../../databases/load/loadLine';
import {
  loadReason,
  singleDatabaseLine,
  placeOfLoad,
  targetNameProblem,
} from '../../../../databases/load/loadPlan';
import {
  type DatabaseDump,
  databaseDumpsOf,
  type Definition,
  definitionId,
  type StoredDump,
} from '../../archive/layout';
import {
  BLOCKER_CODES,
  cannotRestore,
  type Planning,
  type RestoreSource,
  type TargetFacts,
  type Decision,
  type DefinitionChange,
} from '../../changes/model';
import { lostKeysLines } from '../../changes/keysInMemory';
import { ownPortsOf, readTarget, type LiveTarget } from '../../changes/target';
import { unnamedMountLines } from '../../changes/unnamedMount';
import type { DockerConnections } from '../../cluster/connections';
import { obstacleOf, withStops } from '../../compose/projects/stops';
import { swarmErrors } from '../../errors';
import { loadAnswerKey } from '../dumps/restoreDumps';
import { DUMP_FOLDER_ANSWER } from '../dumps/saveDump';
import { usersToHold } from '../places/plannedData';
import { emptyPlanning } from '../plan/planner';
import { planStoppedDump } from './planStoppedDump';
import { ownersOf, serverIn } from './serverOnTarget';
import { secretFilesOf } from '../../compose/files/secretPaths';
import { linkedPlaceLines } from '../../../../databases/files/linkedPlaces';

/* The plan for dumps, or single databases in them, that go into the existing containers, whatever their version is. */

/** @throws `swarm.unknownItem` if dumps with a load command are selected too */
export function selectsDatabases({ manifest }: RestoreSource, choices: RestoreChoices): boolean {
  if (choices.answers?.[DUMP_FOLDER_ANSWER]) return false;
  const isNamed = ({ id }: StoredDump) =>
    isChosen({ only: choices.only }, selectable(id)) ||
    choices.only?.some(({ kind, name }) => `${kind}/${name}`.startsWith(`${id}/`));
  const selected = (manifest.dumps ?? []).filter(isNamed);
  const others = selected.filter((one) => !one.database || choices.answers?.[loadAnswerKey(one)]);
  if (others.length === 0 || others.length === selected.length)
    return others.length < selected.length;
  throw swarmErrors.unknownItem({
    message: 'Dumps with and without a load command can’t be restored together.',
    next: `Restore ${truncatedListText(others.map(({ id }) => id))} separately.`,
  });
}

function selectable(id: string) {
  return { id, ...selectorOfId(id) };
}

/** Finds the place in which the target's container has its data. @returns a sentence if there is none */
export function locate(dump: DatabaseDump, planning: Planning) {
  const { live, node } = ownersOf(dump, planning);
  const whole = `Restore it with ${dump.database.place} instead.`;
  if (live === undefined) return `${dump.service} does not exist. ${whole}`;
  const { mount, ...server } = serverIn(live, dump, planning);
  const name = mount && ('volume' in mount ? mount.volume : mount.folder.slice(1));
  const kind = mount && 'volume' in mount ? 'volume' : 'folder';
  const id = definitionId(kind, name ?? '', node);
  const existing = planning.findLive(kind, name ?? '', node);
  if (mount === undefined || name === undefined || (kind === 'volume' && existing === undefined))
    return `No volume or folder with the data of ${live.name} was found on ${node}. ${whole}`;
  const place: Definition = existing ?? { id, kind, name, node, value: {} };
  return { ...server, mount, place, node, service: live.name };
}

export async function planDatabases(
  swarm: DockerConnections,
  source: RestoreSource,
  { choices, content }: Pick<ItemisedRequest, 'choices' | 'content'>,
  context: RunContext,
): Promise<ItemisedPlan> {
  const live = await readTarget(await swarm.reach(context.signal, context.log), context);
  const planning = planningFor(source, live, choices, await ownPortsOf(swarm, live.reached));
  const { databases } = content.facts;
  const singles = Array.isArray(databases) ? databases : [];
  const plans = databaseDumpsOf(source.manifest).flatMap((dump) => {
    const isNamed = (id: string) => isChosen({ only: choices.only }, selectable(id));
    const own = singles.filter((id) => id.startsWith(`${dump.id}/`));
    const ids = isNamed(dump.id) ? [dump.id] : own.filter(isNamed);
    return ids.length === 0 ? [] : { dump, own, ...planDump(swarm, dump, ids, planning, live) };
  });
  const changes = plans.flatMap((one) => one.changes);
  const places = plans.flatMap((one) => one.places);
  const active = plans.filter((one) => one.places.length > 0);
  const stopped = changes.flatMap(stoppedNames);
  const alone = active.flatMap(({ dump, own, changes: [one] }) => (one?.id === dump.id ? own : []));
  const only = [...new Set(places.map(({ id }) => id))].map(selectorOfId);
  return {
    changes,
    conflictPolicies: [],
    items: applicableLines(
      stopped.length > 0 &&
        warning(
          'swarm.stoppedForFiles',
          `Stopped, and started again: ${listText([...new Set(stopped)])}`,
          undefined,
          { stops: [...new Set(stopped)] },
        ),
      active.length > 0 &&
        loadLine(
          active.map(({ dump }) => dump.service),
          choices,
        ),
      ...active.flatMap(({ dump }) =>
        unnamedMountLines(dump, ownersOf(dump, planning).live?.value),
      ),
      ...inexactDumpLines(
        active.map(({ dump }) => dump),
        choices,
      ),
      ...lostKeysLines(changes, live.target.definitions, choices),
      ...linkedPlaceLines(databaseDumpsOf(source.manifest), changes),
      singleDatabaseLine(alone),
    ),
    data: { places, users: active.flatMap((one) => one.users), records: live.target.records ?? [] },
    safety:
      only.length === 0
        ? { parts: ['definitions'] }
        : { parts: ['volumes'], only, secretFiles: secretFilesOf(planning) },
  };
}

export function planningFor(
  source: RestoreSource,
  { target }: LiveTarget,
  choices: RestoreChoices,
  ownPorts?: TargetFacts['ownPorts'],
) {
  const facts = { images: new Map(), contents: new Map(), ...defined({ ownPorts }) };
  return emptyPlanning({ source, target, choices, payloads: {}, facts });
}

/** Returns the names of a change's database in the dump and on the target. Undefined for the whole server. */
export function singleDatabaseOf({ id, target }: EngineDumpChange, dump: DatabaseDump) {
  const database = id.slice(dump.id.length + 1);
  return id === dump.id ? undefined : { database, target: target ?? database };
}

function planDump(
  swarm: DockerConnections,
  dump: DatabaseDump,
  ids: string[],
  planning: Planning,
  live: LiveTarget,
): Omit<PlannedData, 'records'> & { changes: EngineDumpChange[] } {
  const { source, choices } = planning;
  const { bytes, refused } = source.dumps.get(dump.id) ?? {};
  const planned = ids.map((id): EngineDumpChange => ({
    ...selectable(id),
    chosen: choices.except?.includes(id) !== true,
    action: 'update',
    destructive: true,
    ...(id === dump.id
      ? defined({ bytes })
      : { renamable: true, ...defined({ target: choices.rename?.[id] }) }),
  }));
  const block = (decision: Decision) => ({
    changes: planned.map((one) => ({ ...one, destructive: false, ...decision })),
    places: [],
    users: [],
  });
  if (refused !== undefined) return block(cannotRestore(BLOCKER_CODES.noContent, refused.message));
  if (choices.rename?.[dump.id] !== undefined)
    return block(
      cannotRestore(BLOCKER_CODES.nameTaken, 'Only a single database can get another name.'),
    );
  const singles = planned
    .filter(isActiveChange)
    .flatMap((change) => singleDatabaseOf(change, dump) ?? []);
  const nameProblem = targetNameProblem(dump.database, singles);
  if (nameProblem !== undefined) return block(cannotRestore(BLOCKER_CODES.nameTaken, nameProblem));
  const found = locate(dump, planning);
  if (typeof found === 'string')
    return block(cannotRestore(BLOCKER_CODES.dependencyMissing, found));
  const { place } = found;
  const on = live.engines.get(found.node);
  if (on === undefined)
    return block(
      cannotRestore(BLOCKER_CODES.nodeMissing, `The engine of ${found.node} is not connected.`),
    );
  const marks = (live.target.records ?? []).flatMap((record) => record.marks);
  if (marks.some((one) => one.id === place.id && !one.paths))
    return block(
      cannotRestore(
        BLOCKER_CODES.halfRestored,
        `${place.id} is half restored. Finish that restore or go back first.`,
      ),
    );

  // The programs that stop are those of a restore of the whole place.
  const contents = new Map([[place.id, { folder: '', sha256: undefined, bytes }]]);
  const own = planningFor(
    { ...source, definitions: [place], contents },
    live,
    { only: [] },
    planning.facts.ownPorts,
  );
  const whole: DefinitionChange = {
    id: place.id,
    kind: place.kind,
    name: place.name,
    action: 'update',
    chosen: true,
    bytes: 0,
  };
  const obstacle = obstacleOf({ change: whole, definition: place, node: found.node }, own);
  if (obstacle !== undefined) return block(cannotRestore(BLOCKER_CODES.inUse, obstacle));
  const [stopping = whole] = withStops([whole], own);
  const stops = stopsOf(stopping);
  const changes = planned.map((change) => {
    const reason = loadReason(dump.database, place.id, singleDatabaseOf(change, dump)?.target);
    const idle =
      Object.keys(stops).length === 0 && ` ${dump.service} does not run, so start it afterwards.`;
    return { ...change, ...stops, reason: reason + (idle || '') };
  });
  const active = changes.filter(isActiveChange);
  const stoppedDump = planStoppedDump(swarm, on, dump, { ...found, only: singles });
  const places = active.map((change) =>
    placeOfLoad(
      place.id,
      change.id,
      dump.name,
      singleDatabaseOf(change, dump)?.target,
      stoppedDump,
    ),
  );
  return { changes, places, users: places.length > 0 ? usersToHold([stopping], own, live) : [] };
}
