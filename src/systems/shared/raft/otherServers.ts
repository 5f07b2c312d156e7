import type { SnapshotReport } from '../../../core/ports';

/** Whether none of the servers that made a snapshot belongs to the cluster. False if that is not known. */
export function isFromOtherServers(
  { servers = [] }: SnapshotReport,
  serverIds: readonly string[],
): boolean {
  return (
    servers.length > 0 && serverIds.length > 0 && !servers.some(({ id }) => serverIds.includes(id))
  );
}
