import { hasCode } from '../../../core/errors';
import type { RestoreCheck, RunContext, SnapshotReport } from '../../../core/ports';
import { retry } from '../../../core/util/retry';
import { poll, polling } from '../../../core/util/poll';
import { consulErrors } from '../errors';
import type { ConsulClient } from '../api/client';
import {
  assertTokenValid,
  countClusterObjects,
  type Counts,
  listsAllTypes,
  readTokenAccess,
} from '../inventory';
import { checkMeshCa, checkWrite, TRANSIENT } from './checkWorking';
import type { KeyValueDigests } from './keyValueDigests';
import { type ConsulStatus, readStatus } from '../status';

/** How long to wait for a leader, and then for the counts to match. */
const LEADER_TIMEOUT_MS = 120_000;
const SETTLE_TIMEOUT_MS = 5000;

/**
 * Nodes, checks and sessions are not compared: Consul changes them immediately if a server or agent of the backup is
 * missing.
 */
const COMPARED_TYPES = [
  'KVS',
  'Service',
  'ServiceName',
  'PreparedQuery',
  'ConfigEntry',
  'Intention',
  'ACLToken',
  'ACLPolicy',
  'ACLRole',
  'ACLBindingRule',
  'ACLAuthMethod',
];

/**
 * Waits until the cluster has a leader again, checks that it works, and compares its contents with the snapshot.
 *
 * @throws `consul.noLeader` or the last error if the cluster is not back within two minutes; `consul.restoreUnchecked`
 *   if the restore removed the token; `core.checkAfterRestore`
 */
export async function compareRestored(
  client: ConsulClient,
  content: SnapshotReport,
  context: RunContext,
  values?: KeyValueDigests,
): Promise<RestoreCheck[]> {
  const status = await waitForLeader(client, context);
  assertTokenValid(await readTokenAccess(client, context.signal), client);
  const write = await checkWrite(client, context);
  await checkMeshCa(client, content, context);
  if (content.notUnderstood !== undefined) return [];
  context.progress({ phase: 'Counting the contents of the cluster' });
  const compare = async () => {
    const counts = await countClusterObjects(client, status, context.signal);
    const checks = compareCounts(content, counts).map((check): RestoreCheck =>
      check.name in counts || listsAllTypes(status.version)
        ? check
        : { ...check, isUnlisted: true },
    );
    // Compare values only if all keys are visible and their number matches.
    const keys = checks.find(({ name }) => name === 'KVS');
    if (keys?.found !== undefined && checkPasses(keys)) {
      const same = await values?.compare(client, context.signal);
      if (same !== undefined)
        checks.splice(1, 0, ignoreIfWrittenSince(same, counts['KVS'], content));
    }
    return checks;
  };
  const checks = await poll(compare, {
    until: (all) => all.every(checkPasses),
    seconds: SETTLE_TIMEOUT_MS / 1000,
    signal: context.signal,
  });
  return [...checks, write];
}

/** Compares the counts by record type, except for types written since the restore. */
export function compareCounts(content: SnapshotReport, counts: Counts): RestoreCheck[] {
  return COMPARED_TYPES.flatMap((name) => {
    const expected = content.counts[name] ?? 0;
    const now = counts[name];
    if (expected === 0 && now === undefined) return [];
    if (now === undefined) return [{ name, expected, found: undefined }];
    return [ignoreIfWrittenSince({ name, expected, found: now.count }, now, content)];
  });
}

/**
 * Drops a mismatch if the list was written after the restore, by an application or by the leader (e.g. its configured
 * token). A restore keeps the indexes of the backup, so a higher index means a later write.
 */
function ignoreIfWrittenSince(
  check: RestoreCheck,
  now: Counts[string] | undefined,
  { identity }: SnapshotReport,
): RestoreCheck {
  const written =
    identity.index !== undefined && now?.index !== undefined && now.index > identity.index;
  return written && !checkPasses(check)
    ? { ...check, found: undefined, isWrittenSince: true }
    : check;
}

function checkPasses(check: RestoreCheck): boolean {
  return check.found === undefined || check.found === check.expected;
}

async function waitForLeader(client: ConsulClient, context: RunContext): Promise<ConsulStatus> {
  context.progress({ phase: 'Waiting for the cluster to elect a leader' });
  const readWithLeader = async () => {
    const status = await readStatus(client, context.signal);
    if (status.health !== 'noLeader') return status;
    throw consulErrors.noLeader({
      message: `${client.target.where} accepted the snapshot, but has had no leader in the two minutes since then.`,
      next: 'Check the logs of the Consul servers.',
    });
  };
  const end = performance.now() + LEADER_TIMEOUT_MS;
  const isWorthWaiting = (error: unknown) => hasCode(error, TRANSIENT) && performance.now() < end;
  return retry(readWithLeader, polling(isWorthWaiting, Infinity), context.signal);
}
