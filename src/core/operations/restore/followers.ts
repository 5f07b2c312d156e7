/* Replicas and subscribers have to follow after a restore as they did before it. */
import { counted as countedText } from '../../../text/figures';
import type { PlanLine, RestorePlan } from '../../model/plan';
import { warning } from '../../model/planLines';
import { isActiveChange } from '../../model/restoreChoices';
import { databaseTypeOfDump } from '../../model/tablePaths';
import type { ServerTables, TablesByServer } from '../../ports';
import { writtenServers, type Planned } from './plannedDatabases';

/** `replication` is what the server has said before the restore, or else in the backup. */
export type WatchedServer = ServerTables & { wasAsked?: true };

/**
 * Returns the servers that are asked after a restore, each with the replication that it has to have.
 *
 * @param counted the written servers that have answered before the restore
 * @param followers as `ItemisedAdapter.findFollowers` has returned them
 */
export function watchedServers(
  written: TablesByServer,
  counted: TablesByServer,
  followers: TablesByServer,
): Record<string, WatchedServer> {
  const watched: Record<string, WatchedServer> = { ...written };
  for (const [id, saved] of Object.entries(written)) {
    // A replica goes back to what it did in the backup.
    if (counted[id] === undefined || saved.replication?.follows !== undefined) continue;
    const earlier = counted[id].replication ?? {};
    // This is how far its replicas have come.
    const furthest = replicasAhead(id, earlier, written) > 0 ? earlier : saved.replication;
    const replication = {
      ...earlier,
      archives: saved.replication?.archives,
      position: furthest?.position,
    };
    watched[id] = { ...saved, replication, wasAsked: true };
  }
  for (const [id, server] of Object.entries(followers)) watched[id] = { ...server, wasAsked: true };
  return watched;
}

/** Counts the replicas of a written server that do not go back with it. */
function replicasAhead(
  id: string,
  { replicas = 0, resyncs }: NonNullable<ServerTables['replication']>,
  written: TablesByServer,
): number {
  const restoredToo = Object.entries(written).filter(
    ([other, { replication }]) =>
      replication?.follows && databaseTypeOfDump(other) === databaseTypeOfDump(id),
  );
  return resyncs ? 0 : replicas - restoredToo.length;
}

/** Warns of those that follow a server whose files or dump go back, because they are then ahead of it. */
export function followerLines(planned: Planned, counted: RestorePlan['countedRows']): PlanLine[] {
  const active = { ...planned, changes: planned.changes?.filter(isActiveChange) ?? [] };
  const written = writtenServers(active, planned.content.tables ?? {});
  return Object.keys(written).flatMap((id) => {
    const replication = counted?.tables[id]?.replication ?? {};
    const { subscribers = 0 } = replication;
    const ahead = replicasAhead(id, replication, written);
    const line = (count: number, noun: string, step: string) =>
      count > 0
        ? [
            warning(
              'database.followers',
              `${countedText(count, noun)} of ${id} will be ahead of it, and can't follow it`,
              step,
            ),
          ]
        : [];
    return [
      ...line(ahead, 'replica', 'Clone each replica again after the restore.'),
      ...line(subscribers, 'subscriber', 'Create each subscription again after the restore.'),
    ];
  });
}
