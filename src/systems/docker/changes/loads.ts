import type { PlanLine, PlannedChange } from '../../../core/plan';
import type { Place } from '../../../core/ports';
import { isActiveChange } from '../../../core/restoreChoices';
import { listText } from '../../../text/figures';
import { loadLine } from '../../shared/databases/loadLine';
import { isLog } from '../../shared/databases/record';
import { type Definition, serversOf } from '../archive/layout';
import { BLOCKER_CODES, cannotRestore } from './model';
import type { Decision, PlanInput, Planning, RestoreSource } from './model';
import { linkedPlaceLines, serverFileLines } from '../../shared/databases/linkedPlaces';

/* What a plan says about volumes and folders whose databases need a dump or a log. */

export function withLoads(decision: Decision, { id }: Definition, { source }: Planning): Decision {
  const loads = source.contents.get(id)?.loads;
  if (loads === undefined || !isActiveChange({ ...decision, chosen: true })) return decision;
  if (decision.code === BLOCKER_CODES.volumeInUse) {
    const reason = `A database can't be replaced while it runs. Restore it without accepting "${BLOCKER_CODES.volumeInUse}".`;
    return cannotRestore(BLOCKER_CODES.inUse, reason);
  }
  const dumps = loads.flatMap(({ id, database }) => (isLog(database) ? [] : id));
  const loaded =
    dumps.length > 0
      ? `Its database is loaded from ${listText(dumps)}.`
      : 'Its database comes back from its files and its log.';
  return { ...decision, reason: `${decision.reason ?? ''} ${loaded}`.trim() };
}

export function loadNotices(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  const loads = changes
    .filter(isActiveChange)
    .flatMap(({ id }) => input.source.contents.get(id)?.loads ?? []);
  const names = loads.flatMap(({ service, database }) => (isLog(database) ? [] : service));
  const servers = serversOf(input.source.manifest).map((server) => ({
    ...server,
    isLoaded: loads.includes(server),
  }));
  return [
    ...linkedPlaceLines(servers, changes),
    ...serverFileLines(servers, changes),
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
