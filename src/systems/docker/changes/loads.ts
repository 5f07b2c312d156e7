import type { PlanLine, PlannedChange } from '../../../core/plan';
import type { Place } from '../../../core/ports';
import { isActiveChange } from '../../../core/restoreChoices';
import { listText } from '../../../text/figures';
import { loadLine } from '../../shared/databases/loadLine';
import { databaseDumpsOf, type Definition } from '../archive/layout';
import { BLOCKER_CODES, cannotRestore } from './model';
import type { Decision, PlanInput, Planning, RestoreSource } from './model';
import { linkedPlaceLines } from '../../shared/databases/linkedPlaces';

/* What a plan says about volumes and folders whose databases are loaded from dumps. */

export function withLoads(decision: Decision, { id }: Definition, { source }: Planning): Decision {
  const loads = source.contents.get(id)?.loads;
  if (loads === undefined || !isActiveChange({ ...decision, chosen: true })) return decision;
  if (decision.code === BLOCKER_CODES.volumeInUse) {
    const reason = `A database can't be replaced while it runs. Restore it without accepting "${BLOCKER_CODES.volumeInUse}".`;
    return cannotRestore(BLOCKER_CODES.inUse, reason);
  }
  const loaded = `Its database is loaded from ${listText(loads.map((one) => one.id))}.`;
  return { ...decision, reason: `${decision.reason ?? ''} ${loaded}`.trim() };
}

export function loadNotices(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  const loads = changes
    .filter(isActiveChange)
    .flatMap(({ id }) => input.source.contents.get(id)?.loads ?? []);
  const names = loads.map(({ service }) => service);
  return [
    ...linkedPlaceLines(databaseDumpsOf(input.source.manifest), changes),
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
