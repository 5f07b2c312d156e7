import { toErrorInfo } from '../../errors';
import type { ChangeResult } from '../../model/model';
import type { PlannedChange } from '../../model/plan';
import type { ClusterDependencies, PlannedData, RunContext } from '../../ports';
import { writeIfPossible } from '../optionalWrite';

interface Planned {
  changes: readonly PlannedChange[];
  data?: Pick<PlannedData, 'places'> | undefined;
}

/**
 * Records the places that a restore has written, so that the next backup does not report them as created again, or miss
 * them under their old IDs. Files count only if no file of a place is missing any more.
 */
export async function recordWrittenPlaces(
  { backupFolder, name }: Pick<ClusterDependencies, 'backupFolder' | 'name'>,
  { changes, data }: Planned,
  results: readonly ChangeResult[],
  { clock, log }: RunContext,
): Promise<void> {
  const filled = (data?.places ?? []).flatMap(({ id, change }) =>
    change === undefined ? [] : { from: change, to: id },
  );
  // A volume that is bound to a folder gets its files without being filled.
  const created = changes
    .filter(({ kind, action }) => kind === 'volume' && action === 'create')
    .filter(({ id }) => !filled.some(({ from }) => from === id))
    .map(({ id }) => ({ from: id, to: id }));
  const done = new Set(
    results.flatMap(({ id, result, problem }) => (result === 'done' && !problem ? id : [])),
  );
  const at = clock.now().toISOString();
  const written = [...filled, ...created].filter(({ from }) => done.has(from));
  const refilled = refilledPlaces({ changes, data }, done).map((id) => ({ from: id, to: id }));
  const writes = [...written, ...refilled].map((write) => ({ ...write, at }));
  if (writes.length === 0) return;
  const consequence = 'The next backup may report the restored data as lost.';
  await writeIfPossible(backupFolder.records.movedPlaces.add(name, writes), consequence, log).catch(
    (error: unknown) => log.warn(`${toErrorInfo(error).message} ${consequence}`),
  );
}

/** Only a restore of all its files has a change for the top folder of a place. @returns as `MovedPlace.to` */
function refilledPlaces({ changes, data }: Planned, done: ReadonlySet<string>): string[] {
  const places = new Set(data?.places.map(({ id }) => `${id}/`));
  const tops = changes.filter(({ id }) => places.has(id) || /^volume\/[^/]+\/[^/]+\/$/.test(id));
  const isBack = ({ id, action }: PlannedChange) =>
    done.has(id) || action === 'leave' || (action === 'conflict' && id.endsWith('/'));
  return tops.flatMap(({ id: top }) => {
    const others = changes.filter((change) => change.id.startsWith(top) && !isBack(change));
    if (others.length === 0) return top.slice(0, -1);
    return others.every(({ action }) => action === 'conflict') ? top : [];
  });
}
