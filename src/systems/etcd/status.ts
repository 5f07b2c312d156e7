import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode, messageOf } from '../../core/errors';
import type { ClusterStatus, ServerStatus } from '../../core/model/model';
import { applicableEntries } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { listText } from '../../text/figures';
import { type EtcdCluster, listMembers, type Member } from './api/cluster';
import { livenessByMetrics, probeLiveness } from './api/liveness';
import { readPage } from './api/pages';

const NEARLY_FULL = 0.8;
/** etcd writes to its file, and updates its size, every 100 ms. */
const COMMIT_MS = 500;
const freeSpaceAdvice = (revision: number) =>
  `Run "etcdctl compaction ${revision}" and "etcdctl defrag --cluster"`;

export function alarmText(alarm: string, revision: number): string {
  return alarm === 'NOSPACE'
    ? `Alarm NOSPACE: etcd refuses writes. ${freeSpaceAdvice(revision)}, and then "etcdctl alarm disarm".`
    : `Alarm ${alarm}: the data of a member may be damaged. "etcdctl alarm list" names it.`;
}

/** A member does not read its revision and its index at the same moment. */
const REVISION_TOLERANCE = 100_000;

/** An entry of the log raises the revision by at most 1, so a delay does not explain a larger gap. */
export function divergenceText(
  members: readonly Pick<Member, 'revision' | 'appliedIndex'>[],
): string | undefined {
  const spread = (values: number[]) => Math.max(...values) - Math.min(...values);
  const revisions = members.map(({ revision }) => revision);
  const delay = spread(members.map(({ appliedIndex }) => appliedIndex));
  return spread(revisions) > delay + REVISION_TOLERANCE
    ? `The members disagree on the revision: ${listText(revisions.map(String))}. Restore all members together.`
    : undefined;
}

/** Returns why the next write would fail. etcd raises its alarm only then. */
export async function findWriteProblem(
  cluster: EtcdCluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  await sleep(COMMIT_MS, undefined, { signal });
  const { health, storage } = await readStatus(cluster, signal);
  if (health === 'noLeader') return 'etcd has no leader now. Start its other members.';
  if (storage?.quota === undefined || storage.bytes < storage.quota) return undefined;
  return 'etcd has reached its quota, and refuses further writes. Raise --quota-backend-bytes, or compact and defragment it.';
}

export async function readStatus(
  cluster: EtcdCluster,
  signal: AbortSignal,
): Promise<ClusterStatus> {
  const survey = await cluster.survey(signal);
  const { best, failures } = survey;
  // Before etcd 3.6, only the metrics show the quota. k3s and RKE2 serve none at the client address.
  const metrics = await readPage(best.client, '/metrics', signal);
  const listed = await listMembers(best.client, signal).catch(async (error: unknown) => {
    // Newer versions list their members only after a login.
    if (!hasCode(error, 'etcd.denied')) throw error;
    return listMembers((await cluster.connect(signal)).client, signal);
  });
  const isAlive =
    metrics === undefined
      ? await probeLiveness(survey, listed, signal)
      : livenessByMetrics(best, metrics);
  const nameOf = ({ id, name }: (typeof listed)[number]) => name || id.toString(16);
  const unchecked = listed.filter((member) => isAlive(member) === undefined).map(nameOf);
  const servers = listed.map((member): ServerStatus => ({
    name: nameOf(member),
    address: member.clientUrls[0] ?? member.peerUrls[0] ?? '',
    leader: member.id === best.leaderId,
    voter: !member.isLearner,
    healthy: isAlive(member) ?? true,
  }));
  const voters = servers.filter(({ voter }) => voter);
  const down = servers.filter(({ healthy }) => !healthy).map(({ name }) => name);
  const stated =
    best.quota ?? Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(metrics ?? '')?.[1]);
  const quota = stated > 0 ? stated : undefined;
  const faults = applicableEntries([
    ...best.alarms.map((alarm) => alarmText(alarm, best.revision)),
    divergenceText(survey.members),
  ]);
  const reasons = applicableEntries([
    best.leaderId === 0n && 'There is no leader.',
    ...faults,
    down.length > 0 && `Not connected: ${listText(down)}.`,
  ]);
  return {
    version: best.version,
    health: best.leaderId === 0n ? 'noLeader' : reasons.length > 0 ? 'degraded' : 'healthy',
    ...defined({
      leader: servers.find(({ leader }) => leader)?.address,
      reason: reasons.join(' ') || undefined,
    }),
    servers,
    quorum: {
      needed: Math.floor(voters.length / 2) + 1,
      alive: voters.filter(({ healthy }) => healthy).length,
      total: voters.length,
    },
    storage: { bytes: best.size, ...defined({ quota }) },
    warnings: applicableEntries([
      ...faults,
      ...failures.map(messageOf),
      unchecked.length > 0 &&
        `Not checked, because the advertised addresses can't be reached from here: ${listText(unchecked)}. List all members in \`address\`.`,
      !best.alarms.includes('NOSPACE') &&
        best.size > NEARLY_FULL * (quota ?? Infinity) &&
        `The database is near its quota. ${freeSpaceAdvice(best.revision)}.`,
    ]),
  };
}
