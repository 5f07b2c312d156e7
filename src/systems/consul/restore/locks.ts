// A snapshot brings back each lock with its session, also if the application has given the lock up since.
import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { RestorePlanItem } from '../../../core/model/plan';
import { applicableLines, info, warning } from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import { mapLimited } from '../../../host/fs/files';
import { truncatedListText } from '../../../text/figures';
import { sessionsSchema } from '../api/apiSchemas';
import { type ConsulClient, unlessDenied } from '../api/client';
import { listFact } from '../snapshot/report';
import type { ConsulStatus } from '../status';
import { readKey } from '../keys/readKeys';
import { transact } from '../keys/transaction';
import { type LiveObjects, splitIdAndName } from './restoreSnapshot';

const MAX_PARALLEL_REQUESTS = 6;

interface Lock {
  session: string;
  key: string;
}

/** The locks of a snapshot that the cluster does not have now. */
export interface ReturningLocks {
  /** Their holders have given them up. */
  abandoned: (Lock & { hasSessionEnded: boolean })[];
  /** These never expire, and the cluster can't show whether their holders are alive. */
  doubtful: Lock[];
}

export async function readReturningLocks(
  client: ConsulClient,
  content: SnapshotReport,
  { status, live: { sessions } }: { status: ConsulStatus; live: LiveObjects },
  signal: AbortSignal,
): Promise<ReturningLocks> {
  const { facts } = content;
  const hasHistory = hasLaterWrites(status, content);
  const locks: ReturningLocks = { abandoned: [], doubtful: [] };
  const endless = new Set(listFact(facts, 'endlessLocks'));
  const entries = [...endless, ...listFact(facts, 'expiringLocks')];
  const holders = await mapLimited(entries, MAX_PARALLEL_REQUESTS, (entry) =>
    unlessDenied(
      readKey(client, splitIdAndName(entry)[1], signal).then((key) => key?.Session ?? ''),
    ),
  );
  entries.forEach((entry, position) => {
    const [session, key] = splitIdAndName(entry);
    const holder = holders[position];
    if (holder === session) return;
    const isAlive = sessions?.has(session);
    const isGivenUp =
      holder === undefined
        ? hasHistory && isAlive === false
        : hasHistory || isAlive === true || holder !== '';
    if (isGivenUp)
      locks.abandoned.push({ session, key, hasSessionEnded: hasHistory && isAlive === false });
    else if (endless.has(entry) && isAlive !== true) locks.doubtful.push({ session, key });
  });
  return locks;
}

/** Whether the cluster has received all writes since the backup, so that a missing lock was given up. */
function hasLaterWrites(
  { serverIds, index }: ConsulStatus,
  { servers = [], identity }: SnapshotReport,
) {
  // Emptied servers can have their earlier IDs. The index can be seconds old, so it has to be far behind.
  const isEmptied = index !== undefined && index + 100 < (identity.index ?? 0) / 2;
  return !isEmptied && servers.some(({ id }) => serverIds.includes(id));
}

export function lockItems({ abandoned, doubtful }: ReturningLocks): RestorePlanItem[] {
  return applicableLines(
    abandoned.length > 0 &&
      info(
        'consul.locksReleased',
        `Locks that were given up since the backup are released again: ${truncatedListText(abandoned.map(({ key }) => key))}`,
        'Their sessions are destroyed if they have ended. Locks that are still held are kept.',
      ),
    doubtful.length > 0 &&
      warning(
        'consul.locks',
        'It is not known whether some restored locks still have a holder',
        `${locksText(doubtful)}. They are kept, and never expire. ${howToRelease(doubtful)}`,
      ),
  );
}

/**
 * Releases the abandoned locks after a restore.
 *
 * @param nodes of the cluster before the restore. Consul ends the sessions of other nodes when it removes those
 * @throws `core.checkAfterRestore` if a lock may still block an application
 */
export async function settleLocks(
  client: ConsulClient,
  { abandoned, doubtful }: ReturningLocks,
  nodes: LiveObjects['nodes'],
  signal: AbortSignal,
): Promise<void> {
  const failed: Lock[] = [];
  let failure = '';
  await mapLimited(abandoned, MAX_PARALLEL_REQUESTS, (lock) =>
    release(client, lock, signal).catch((error: unknown) => {
      throwIfCancelled(signal);
      failed.push(lock);
      failure = ` ${messageOf(error)}`;
    }),
  );
  const request = { purpose: 'list its sessions', signal };
  const sessions =
    doubtful.length === 0
      ? undefined
      : await unlessDenied(client.json('/v1/session/list', sessionsSchema, request));
  const leaving = sessions?.filter(({ Node }) => nodes?.has(Node) === false).map(({ ID }) => ID);
  const isGone = (id: string) =>
    leaving?.includes(id) === true ||
    (nodes !== undefined && sessions?.every(({ ID }) => ID !== id) === true);
  const left = [...failed, ...doubtful.filter(({ session }) => !isGone(session))];
  if (left.length === 0) return;
  throw coreErrors.checkAfterRestore({
    message: `The snapshot was restored, but these locks may block your applications: ${locksText(left)}.${failure}`,
    next: `Do not repeat the restore. ${howToRelease(left)}`,
  });
}

/** Destroying a session also deletes its ephemeral keys. Unlocking needs only the permission for the key. */
async function release(
  client: ConsulClient,
  { session, key, hasSessionEnded }: ReturningLocks['abandoned'][number],
  signal: AbortSignal,
): Promise<void> {
  if (hasSessionEnded) {
    const request = { purpose: 'destroy a session', needs: 'session = "write"', signal };
    await client
      .write(`/v1/session/destroy/${encodeURIComponent(session)}`, Buffer.alloc(0), request)
      .catch((error: unknown) => {
        if (!hasCode(error, 'consul.denied')) throw error;
      });
  }
  const found = await readKey(client, key, signal);
  if (found?.Session !== session) return;
  // Without its value and flags, the key would lose them.
  const { Value, Flags } = found;
  const step = { Verb: 'unlock', Key: key, Value, Flags, Session: session } as const;
  const refusal = (await transact(client, [step], signal)).refused.get(0);
  if (refusal !== undefined) throw refusal;
}

function locksText(locks: readonly Lock[]): string {
  return truncatedListText(locks.map(({ session, key }) => `${key} (session ${session})`));
}

function howToRelease([first]: readonly Lock[]): string {
  return `If no program uses such a session, destroy it: PUT /v1/session/destroy/${first?.session ?? ''}.`;
}
