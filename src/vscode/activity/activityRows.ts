import type { Activity } from '../../core/operations/activity';
import { type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';

export type MachineActivity = Activity & OnMachine;

const TITLES: Record<Activity['kind'], string> = {
  backup: 'Back up',
  restore: 'Restore',
  verify: 'Verify',
  delete: 'Delete backups of',
  export: 'Export a backup of',
  adopt: 'Import a backup of',
  resume: 'Clean up',
  recover: 'Recover',
  fetch: 'Download a backup of',
  retention: 'Set retention of',
  copy: 'Copy backups of',
  rehearse: 'Rehearse',
  prune: 'Prune',
};

/** The activity log records a refill as an import, and an undo as a restore, so that earlier releases can read it. */
export function isRefill({ kind, subject }: MachineActivity): boolean {
  return kind === 'adopt' && subject === 'copies';
}

function isUndo({ kind, subject = '' }: MachineActivity): boolean {
  return kind === 'restore' && /^undo from .+ to /.test(subject);
}

/** Whether it may have a record in the backup folder. */
export function isRestore(activity: MachineActivity): boolean {
  return activity.kind === 'restore' && !isUndo(activity);
}

/** "Back up prod". */
export function activityTitle(activity: MachineActivity): string {
  const { kind, cluster } = activity;
  // The log does not record whether the backups were lost or damaged.
  if (isRefill(activity)) return `Replace from copies in ${withServer(cluster, activity)}`;
  return `${isUndo(activity) ? 'Undo changes in' : TITLES[kind]} ${withServer(cluster, activity)}`;
}

/** A row of the Activity view, with the activities that are folded into it. Without `activity`, it only groups. */
export interface FoldedActivities {
  activity?: MachineActivity;
  folded: MachineActivity[];
}

/** A copy that starts this soon after a backup or a restore was started by it. */
const FOLLOWS_MS = 60_000;

/**
 * Folds background work that succeeded: a copy into the row of its backup, all other work into one row. Whatever runs
 * or did not succeed keeps its own row.
 *
 * @param activities newest first
 */
export function foldActivities(activities: readonly MachineActivity[]): FoldedActivities[] {
  const own = activities.filter((one) => !isQuiet(one));
  const rows = new Map(
    own.map((activity) => [activity, { activity, folded: [] as MachineActivity[] }]),
  );
  const background: FoldedActivities = { folded: [] };
  for (const one of activities.filter(isQuiet)) {
    const cause = own.find((other) => other.server === one.server && isCopyAfter(other, one));
    ((cause && rows.get(cause)) ?? background).folded.push(one);
  }
  return activities.flatMap(
    (one) => rows.get(one) ?? (one === background.folded[0] ? background : []),
  );
}

function isQuiet({ state, scheduled, kind }: MachineActivity): boolean {
  return state === 'done' && (scheduled === true || kind === 'copy');
}

function isCopyAfter(
  { kind, cluster, from, finished = '' }: MachineActivity,
  copy: MachineActivity,
): boolean {
  if (copy.kind !== 'copy' || copy.scheduled === true) return false;
  if (!['backup', 'restore'].includes(kind) || cluster !== copy.cluster || from !== copy.from)
    return false;
  const pause = Date.parse(copy.started) - Date.parse(finished);
  return pause >= 0 && pause <= FOLLOWS_MS;
}
