import { isClusterBackupError } from '../../core/errors';
import type { RestoreCheck, RunContext, SnapshotReport } from '../../core/ports';
import { pauseFor } from '../shared/retry';
import { consulErrors } from './errors';
import type { ConsulClient } from './http';
import { countAll, readTokenView, requireKnownToken } from './inventory';
import type { Counts } from './inventory';
import type { KeyValues } from './keyValues';
import { readStatus } from './status';
import type { ConsulStatus } from './status';

/** How long to wait for a leader, and then for the counts to match. */
const READY = 120_000;
const SETTLE = 5000;
const PAUSE = 1000;

/**
 * Nodes, checks and sessions are not compared: Consul changes them immediately if a server or agent of the backup is
 * missing.
 */
const COMPARED = [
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

/** Errors that are temporary after a restore. */
const PASSING = new Set([
  'http.unreachable',
  'http.reset',
  'http.cut',
  'http.timeout',
  'consul.noLeader',
  'consul.serverError',
  'consul.rateLimited',
]);

/**
 * Waits until the cluster has a leader again, then compares its contents with the snapshot.
 *
 * @throws `consul.noLeader` or the last error if the cluster is not back within two minutes; `consul.restoreUnchecked`
 *   if the restore removed the token
 */
export async function compareRestored(
  client: ConsulClient,
  content: SnapshotReport,
  context: RunContext,
  values?: KeyValues,
): Promise<RestoreCheck[]> {
  const status = await untilReady(client, context);
  requireKnownToken(await readTokenView(client, context.signal), client);
  context.progress({ phase: 'Counting the contents of the cluster' });
  for (let waited = 0; ; waited += PAUSE) {
    const counts = await countAll(client, status, context.signal);
    const checks = toChecks(content, counts);
    // Compare values only if all keys are visible and their number matches.
    const keys = checks.find(({ name }) => name === 'KVS');
    if (keys?.found !== undefined && holds(keys)) {
      const same = await values?.compare(client, context.signal);
      if (same !== undefined) checks.splice(1, 0, unlessWritten(same, counts['KVS'], content));
    }
    if (checks.every(holds) || waited >= SETTLE) return checks;
    await pauseFor(PAUSE, context.signal);
  }
}

/** Compares the counts by record type, except for types written since the restore. */
export function toChecks(content: SnapshotReport, counts: Counts): RestoreCheck[] {
  return COMPARED.flatMap((name) => {
    const expected = content.counts[name] ?? 0;
    const now = counts[name];
    if (expected === 0 && now === undefined) return [];
    if (now === undefined) return [{ name, expected, found: undefined }];
    return [unlessWritten({ name, expected, found: now.count }, now, content)];
  });
}

/**
 * Drops a mismatch if the list was written after the restore, by an application or by the leader (e.g. its configured
 * token). A restore keeps the indexes of the backup, so a higher index means a later write.
 */
function unlessWritten(
  check: RestoreCheck,
  now: Counts[string] | undefined,
  { identity }: SnapshotReport,
): RestoreCheck {
  const written =
    identity.index !== undefined && now?.index !== undefined && now.index > identity.index;
  return written && !holds(check) ? { ...check, found: undefined } : check;
}

function holds(check: RestoreCheck): boolean {
  return check.found === undefined || check.found === check.expected;
}

async function untilReady(client: ConsulClient, context: RunContext): Promise<ConsulStatus> {
  const began = performance.now();
  context.progress({ phase: 'Waiting for the cluster to elect a leader' });
  for (;;) {
    let failure: unknown;
    try {
      const status = await readStatus(client, context.signal);
      if (status.health !== 'noLeader') return status;
      failure = consulErrors.noLeader({
        message: `${client.target.where} accepted the snapshot, but has had no leader in the two minutes since then.`,
        next: 'Check the logs of the Consul servers.',
      });
    } catch (error) {
      if (!isClusterBackupError(error) || !PASSING.has(error.code)) throw error;
      failure = error;
    }
    if (performance.now() - began > READY) throw failure;
    await pauseFor(PAUSE, context.signal);
  }
}
