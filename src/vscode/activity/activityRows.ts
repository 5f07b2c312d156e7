import { type Activity, writesFromBackup } from '../../core/operations/activity';
import { type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';

export type MachineActivity = Activity & OnMachine;

const TITLES: Record<Activity['kind'], string> = {
  backup: 'Back up',
  restore: 'Restore',
  undo: 'Undo changes in',
  verify: 'Verify',
  delete: 'Delete backups of',
  export: 'Export a backup of',
  adopt: 'Import a backup of',
  // The log does not record whether the backups were lost or damaged.
  refill: 'Replace from copies in',
  resume: 'Clean up',
  recover: 'Recover',
  fetch: 'Download a backup of',
  retention: 'Set retention of',
  copy: 'Copy backups of',
  rehearse: 'Rehearse',
  prune: 'Prune',
};

/** "Back up prod". */
export function activityTitle(activity: MachineActivity): string {
  return `${TITLES[activity.kind]} ${withServer(activity.cluster, activity)}`;
}

/** A row of the Activity view, with the activities that are folded into it. Without `activity`, it only groups. */
export interface FoldedActivities {
  activity?: MachineActivity;
  folded: MachineActivity[];
}

/** A copy that starts this soon after a backup, a restore or an undo was started by it. */
const FOLLOWS_MS = 60_000;

/**
 * Folds background work that succeeded: a copy into the row of the activity that started it, all other work into one
 * row. Whatever runs or did not succeed keeps its own row.
 *
 * @param activities newest first
 */
export function foldActivities(activities: readonly MachineActivity[]): FoldedActivities[] {
  const ownRows = activities
    .filter((activity) => !isFinishedBackgroundWork(activity))
    .map((activity): Required<FoldedActivities> => ({ activity, folded: [] }));
  const backgroundRow: FoldedActivities = { folded: [] };
  for (const work of activities.filter(isFinishedBackgroundWork)) {
    const row = ownRows.find(({ activity }) => hasStartedCopy(activity, work)) ?? backgroundRow;
    row.folded.push(work);
  }
  // The background row stands where its newest activity would.
  const rowOf = new Map<MachineActivity | undefined, FoldedActivities>(
    ownRows.map((row) => [row.activity, row]),
  ).set(backgroundRow.folded[0], backgroundRow);
  return activities.flatMap((activity) => rowOf.get(activity) ?? []);
}

function isFinishedBackgroundWork({ state, scheduled, kind }: MachineActivity): boolean {
  return state === 'done' && (scheduled === true || kind === 'copy');
}

/** The log does not link the two, so their cluster and their times decide. */
function hasStartedCopy(activity: MachineActivity, copy: MachineActivity): boolean {
  if (copy.kind !== 'copy' || copy.scheduled === true) return false;
  // A restore and an undo make a safety backup.
  const makesBackup = activity.kind === 'backup' || writesFromBackup(activity);
  if (!makesBackup || !isSameCluster(activity, copy)) return false;
  const pause = Date.parse(copy.started) - Date.parse(activity.finished ?? '');
  return pause >= 0 && pause <= FOLLOWS_MS;
}

function isSameCluster(a: MachineActivity, b: MachineActivity): boolean {
  return a.server === b.server && a.from === b.from && a.cluster === b.cluster;
}
