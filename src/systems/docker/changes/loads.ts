import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { blocker } from '../../../core/model/planLines';
import type { Place } from '../../../core/ports';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { markedPlaces } from '../../../core/model/restoreRecord';
import { wholePlaceOffer } from '../../../core/operations/replace/relatedFiles';
import { listText } from '../../../text/figures';
import { isDataPath, pathInPlace } from '../../../databases/files/dataFiles';
import { dumpInsteadLines } from '../../../databases/load/dumpInstead';
import { inexactDumpLines, loadLine } from '../../../databases/load/loadLine';
import { chooseStreams } from '../../../databases/load/loadPlan';
import { isLog, isLogOf } from '../../../databases/record';
import { textAt } from '../../shared/jsonValues';
import { type Definition, serversOf, type DatabaseDump, databaseDumpsOf } from '../archive/layout';
import {
  BLOCKER_CODES,
  cannotRestore,
  type Decision,
  type PlanInput,
  type Planning,
  type RestoreSource,
} from './model';
import { hostnameLines } from './hostnames';
import { lostKeysLines } from './keysInMemory';
import { serverEffectLines } from './serverEffects';
import { unnamedMountLines } from './unnamedMount';
import { linkedPlaceLines, hasFilesIn } from '../../../databases/files/linkedPlaces';
import { serverFileLines } from '../../../databases/files/serverFileLines';

/* What a plan says about volumes and folders whose databases need a dump or a log. */

export function withLoads(decision: Decision, { id }: Definition, { source }: Planning): Decision {
  const loads = source.contents.get(id)?.loads;
  if (loads === undefined || !isActiveChange({ ...decision, chosen: true })) return decision;
  if (decision.code === BLOCKER_CODES.volumeInUse) {
    const reason = `A database can't be replaced while it runs. Restore it without accepting "${BLOCKER_CODES.volumeInUse}".`;
    return cannotRestore(BLOCKER_CODES.inUse, reason);
  }
  const dumps = loads.flatMap(({ id, database }) => (isLog(database) ? [] : id));
  const sized = { ...decision };
  // The place's own content lacks the files that these streams stand for.
  for (const load of loads)
    if (sized.bytes !== undefined && !load.database.hasFiles)
      sized.bytes += source.dumps.get(load.id)?.bytes ?? 0;
  if (dumps.length === 0) return sized;
  const loaded = `Its database is loaded from ${listText(dumps)}.`;
  return { ...sized, reason: `${decision.reason ?? ''} ${loaded}`.trim() };
}

/** Lists what is loaded into a place. */
export function loadsInto(
  place: string,
  changes: readonly PlannedChange[],
  { source, target, choices }: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): DatabaseDump[] {
  const usual = source.contents.get(place)?.loads ?? [];
  const dumps = intactDumpsOf(source).filter(({ database }) => hasFilesIn(database, place));
  return chooseStreams({ place, usual, dumps }, choices, ({ service }) => {
    const kept = keptOwner(service, changes, target);
    return (
      textAt(kept, 'Config', 'Image') ??
      textAt(kept, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image')
    );
  });
}

/** Returns the existing container or service of this name, unless the restore replaces it. */
function keptOwner(
  service: string,
  changes: readonly PlannedChange[],
  target: PlanInput['target'],
) {
  const isOwner = ({ kind, name }: { kind: string; name: string }) =>
    name === service && (kind === 'container' || kind === 'service');
  return changes.some((change) => isOwner(change) && isActiveChange(change))
    ? undefined
    : target.definitions.find(isOwner)?.value;
}

function intactDumpsOf({ manifest, dumps }: RestoreSource): DatabaseDump[] {
  return databaseDumpsOf(manifest).filter(({ id }) => !dumps.get(id)?.refused);
}

/** As `DatabaseRestore.fallback`. */
export function fallbackOf(load: DatabaseDump, source: RestoreSource): string | undefined {
  return intactDumpsOf(source).find(({ id }) => isLogOf(load.id, id))?.id;
}

/** Blocks a restore of single files that has those of a running server, which only work with its log. */
export function loggedFileLines(
  place: string,
  paths: readonly string[],
  { manifest, contents }: RestoreSource,
): PlanLine[] {
  const loads = contents.get(place)?.loads ?? [];
  return serversOf(manifest).flatMap(({ id, service, database }) => {
    if (database.place !== place || !loads.some((load) => isLogOf(load.id, id))) return [];
    const folder = pathInPlace(database);
    if (
      !paths.some(
        (path) =>
          path === '' || `${folder}/`.startsWith(`${path}/`) || isDataPath(database, folder, path),
      )
    )
      return [];
    return blocker(
      'database.needsLog',
      `The files of the database in ${service} only work together with its log`,
      `Restore all of ${place}, or its dump.`,
      { instead: wholePlaceOffer(place) },
    );
  });
}

export function loadNotices(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  const loads = changes.filter(isActiveChange).flatMap(({ id }) => loadsInto(id, changes, input));
  const names = loads.flatMap(({ service, database }) => (isLog(database) ? [] : service));
  const servers = serversOf(input.source.manifest).map((server) => ({
    ...server,
    isLoaded: loads.includes(server),
  }));
  const logs = loads.filter(({ database }) => isLog(database));
  const isRenamed = (place: string) => input.choices.rename?.[place] !== undefined;
  const inPlace = loads.filter(({ database }) => !isLog(database) && !isRenamed(database.place));
  const marked = markedPlaces(input.target.records ?? []);
  const retried = logs.filter(({ database }) => marked.has(database.place));
  return [
    ...inPlace.flatMap((dump) =>
      unnamedMountLines(dump, keptOwner(dump.service, changes, input.target)),
    ),
    ...linkedPlaceLines(servers, changes),
    ...serverFileLines([...servers, ...logs], changes, input.source.saved),
    ...servers.flatMap((server) => serverEffectLines(server, changes, input)),
    ...lostKeysLines(changes, input.target.definitions, input.choices),
    ...hostnameLines(changes, input),
    ...dumpInsteadLines(retried.flatMap((log) => fallbackOf(log, input.source) ?? [])),
    ...inexactDumpLines(loads, input.choices),
    ...(names.length === 0 ? [] : [loadLine(names, input.choices)]),
  ];
}

/** A loaded database takes at least about as much space as its dump. One that is replaced frees its own. */
export function addLoadedBytes(places: readonly Place[], { contents, dumps }: RestoreSource): void {
  for (const { change = '', isReplaced, space } of places) {
    if (isReplaced || space === undefined || 'because' in space) continue;
    for (const { id } of contents.get(change)?.loads ?? [])
      space.growth += dumps.get(id)?.bytes ?? 0;
  }
}
