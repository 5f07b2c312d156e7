import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { RestoreCheck, RunContext, SnapshotReport } from '../../../core/ports';
import { retry } from '../../../core/util/retry';
import { truncatedListText } from '../../../text/figures';
import { polling, poll } from '../../../core/util/poll';
import type { NomadClient } from '../api/client';
import { hasAllPermissions, readToken } from '../api/token';
import { nomadErrors } from '../errors';
import { type ClientNode, countObjects, readReadyClients } from '../inventory';
import { STICKY_CLAIMS } from '../needs';
import { nomadFactsOf } from '../snapshot/facts';
import { RESTART_CLIENTS } from './manualSteps';
import type { BeforeRestore } from './plan';
import { checkJobPlan, checkKeys, checkScheduling } from './probes';
import { VOLUMES_GONE } from './volumeLine';

const SETTLE_TIMEOUT_MS = 30_000;
/** The leader restarts its work after a restore, and may lose its role. */
const SETTLING = /^http\.(unreachable|reset|cut)$|^nomad\.(noLeader|serverError)$/;

/**
 * Compares the counts with the snapshot, tries the keys and the scheduler, and waits for the later clients.
 *
 * @throws `core.checkAfterRestore`, `nomad.restoreUnchecked`
 */
export async function checkRestored(
  client: NomadClient,
  content: SnapshotReport,
  { laterClients = [], reminders = [] }: BeforeRestore,
  context: RunContext,
): Promise<RestoreCheck[]> {
  const { signal, log } = context;
  const facts = nomadFactsOf(content);
  const undone: { problem: string; next: string }[] = [];
  for (const { code, title, detail = '' } of reminders) {
    if (code === VOLUMES_GONE) undone.push({ problem: `${title}.`, next: detail });
    else log.warn(`${title}. ${detail}`);
  }
  if (facts.stickyJobs.length > 0) {
    const problem = `These jobs have lost the claims of their sticky volumes: ${truncatedListText(facts.stickyJobs)}.`;
    undone.push({ problem, next: STICKY_CLAIMS.detail });
  }
  if (facts.nodes.length + laterClients.length > 0) {
    log.warn(
      `Workloads are not checked: clients may run other allocations than Nomad shows. ${RESTART_CLIENTS}.`,
    );
  }
  try {
    const checks = await compareCounts(client, content, context);
    checks.push(...(await checkKeys(client, facts, signal)));
    await checkJobPlan(client, context);
    const absent = await awaitClients(client, laterClients, context);
    if (absent.length > 0) {
      const problem = `These clients did not register again within ${client.target.timeouts.clients} s: ${truncatedListText(absent)}.`;
      undone.push({ problem, next: 'Restart the Nomad agent on each of them.' });
    }
    await checkScheduling(client, signal);
    // Counts that differ are the worse problem, which the caller reports.
    const differs = checks.some(({ expected, found = expected }) => found !== expected);
    if (undone.length === 0 || differs) return checks;
    throw coreErrors.checkAfterRestore({
      message: `The snapshot was restored, but work is left. ${undone.map(({ problem }) => problem).join(' ')}`,
      next: `Do not repeat the restore. ${undone.map(({ next }) => next).join(' ')}`,
    });
  } catch (cause) {
    throwIfCancelled(signal);
    if (hasCode(cause, /^(core\.checkAfterRestore|nomad\.restoreUnchecked)$/)) throw cause;
    throw nomadErrors.restoreUnchecked({
      message: `The snapshot was restored, but the check failed. ${messageOf(cause)}`,
      next: 'Do not repeat the restore yet. Check the log of the Nomad servers, and compare with a restore plan (--dry-run).',
      cause,
    });
  }
}

export async function compareCounts(
  client: NomadClient,
  content: SnapshotReport,
  { signal, log }: RunContext,
): Promise<RestoreCheck[]> {
  const count = async () => {
    const token = await readToken(client, signal);
    if (hasAllPermissions(token)) return countObjects(client, token, signal);
    throw nomadErrors.restoreUnchecked({
      message: `${client.target.where} restored the snapshot, but the result was not checked: the token is no management token of the backup.`,
      ...(content.counts['ACLToken'] === undefined &&
        content.notUnderstood === undefined && {
          next: 'The restore is complete: do not repeat it. Create a token with `nomad acl bootstrap`.',
        }),
    });
  };
  const policy = polling((error) => hasCode(error, SETTLING), SETTLE_TIMEOUT_MS);
  const counted = await retry(count, policy, signal);
  if (content.notUnderstood !== undefined) {
    log.warn(
      `The contents of the cluster were not compared with the backup. ${content.notUnderstood}`,
    );
    return [];
  }
  return counted.map(({ name, count: found, index }) => {
    const expected = content.counts[name] ?? 0;
    // A restore keeps the indexes of the backup, so a higher one is a later write, such as a periodic job's launch.
    const isWrittenSince = index > (content.identity.index ?? Infinity);
    return { name, expected, found: isWrittenSince && found !== expected ? undefined : found };
  });
}

/** Returns the names of the clients that do not register again, which can happen (hashicorp/nomad#20024). */
async function awaitClients(
  client: NomadClient,
  clients: readonly ClientNode[],
  { signal, progress }: RunContext,
): Promise<string[]> {
  if (clients.length === 0) return [];
  progress({ phase: 'Waiting for clients to register again' });
  const readAbsent = async () => {
    const ready = new Set((await readReadyClients(client, signal)).map(({ ID }) => ID));
    return clients.filter(({ ID }) => !ready.has(ID)).map(({ Name }) => Name);
  };
  const seconds = client.target.timeouts.clients;
  return poll(readAbsent, { until: (absent) => absent.length === 0, seconds, signal });
}
