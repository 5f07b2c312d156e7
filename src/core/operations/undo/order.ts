import { takenAtOf } from '../../backups/policyBackup';
import type { Manifest } from '../../model/model';
import type { SnapshotReport } from '../../ports';
import { defined } from '../../util/defined';

export interface State {
  manifest?: Manifest | undefined;
  report: SnapshotReport;
}

/**
 * Returns whether `one` is a later state than `other`, or undefined if that is not known. A server's clock never
 * decides, because each leader has its own.
 *
 * @param hasOwnTime the time in the content is from our clock
 */
export function isLaterState(one: State, other: State, hasOwnTime: boolean): boolean | undefined {
  const timeOf = (state: State) => timeOfState(state, hasOwnTime);
  const raft = raftOrder(one.report, other.report);
  const time = Date.parse(timeOf(one) ?? '') - Date.parse(timeOf(other) ?? '');
  if (raft) return raft > 0;
  if (!Number.isNaN(time)) return time > 0;
  return raft === 0 ? false : undefined;
}

function timeOfState({ manifest, report }: State, trustsContent: boolean): string | undefined {
  if (manifest !== undefined && manifest.origin.kind !== 'adopted') return takenAtOf(manifest);
  return trustsContent ? report.identity.time : undefined;
}

/** A side of a comparison. */
export type StatePosition = Pick<SnapshotReport['identity'], 'time' | 'index'>;

/**
 * Orders two states for a comparison. That changes nothing and shows the positions, so a server's clock may decide,
 * and so may the index of a snapshot without a time.
 */
export function orderToCompare(one: State, other: State) {
  const positionOf = (state: State): StatePosition =>
    defined({ time: timeOfState(state, true), index: state.report.identity.index });
  const positions = [positionOf(one), positionOf(other)] as const;
  const byIndex = (positions[0].index ?? NaN) - (positions[1].index ?? NaN);
  const isLater =
    isLaterState(one, other, true) ?? (Number.isNaN(byIndex) ? undefined : byIndex > 0);
  return { isLater, positions };
}

/** Compares the positions of two snapshots in the log of one Raft cluster. */
function raftOrder(one: SnapshotReport, other: SnapshotReport): number | undefined {
  const sharesServer = one.servers?.some(({ id }) => other.servers?.some((own) => own.id === id));
  const index = (one.identity.index ?? NaN) - (other.identity.index ?? NaN);
  const term = (one.identity.term ?? NaN) - (other.identity.term ?? NaN);
  // In one log, a higher index never has a lower term. If it has, the cluster was rebuilt with the same server IDs.
  return sharesServer === true && index * term >= 0 ? index : undefined;
}
