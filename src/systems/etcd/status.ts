import { hasCode, messageOf } from '../../core/errors';
import type { ClusterStatus, ServerStatus } from '../../core/model';
import { applicableEntries } from '../../core/sheet';
import { defined } from '../../core/util/defined';
import { listText } from '../../text/figures';
import { Message } from './database/protobuf';
import type { EtcdCluster, Member } from './api/cluster';
import { readPage } from './api/pages';

const NEARLY_FULL = 0.8;
const freeSpaceAdvice = (revision: number) =>
  `Run "etcdctl compaction ${revision}" and "etcdctl defrag --cluster"`;

export function alarmText(alarm: string, revision: number): string {
  return alarm === 'NOSPACE'
    ? `Alarm NOSPACE: etcd refuses writes. ${freeSpaceAdvice(revision)}, and then "etcdctl alarm disarm".`
    : `Alarm ${alarm}: the data of a member may be damaged. "etcdctl alarm list" names it.`;
}

export async function readStatus(
  cluster: EtcdCluster,
  signal: AbortSignal,
): Promise<ClusterStatus> {
  const { best, failures } = await cluster.survey(signal);
  // Only the metrics show the quota, and which members are connected.
  const metrics = await readPage(best.client, '/metrics', signal);
  const servers = await readServers(best, metrics, signal).catch(async (error: unknown) => {
    // Newer versions list their members only after a login.
    if (!hasCode(error, 'etcd.denied')) throw error;
    return readServers(await cluster.connect(signal), metrics, signal);
  });
  const voters = servers.filter(({ voter }) => voter);
  const down = servers.filter(({ healthy }) => !healthy).map(({ name }) => name);
  const stated =
    best.quota ?? Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(metrics ?? '')?.[1]);
  const quota = stated > 0 ? stated : undefined;
  const reasons = applicableEntries([
    best.leaderId === 0n && 'There is no leader.',
    ...best.alarms.map((alarm) => alarmText(alarm, best.revision)),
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
      ...failures.map(messageOf),
      metrics === undefined &&
        "The member's /metrics can't be read, so the other members were not checked.",
      best.size > NEARLY_FULL * (quota ?? Infinity) &&
        `The database is near its quota. ${freeSpaceAdvice(best.revision)}.`,
    ]),
  };
}

async function readServers(
  own: Member,
  metrics: string | undefined,
  signal: AbortSignal,
): Promise<ServerStatus[]> {
  const list = await own.client.call('Cluster/MemberList', {}, signal);
  return list.list(2).map((bytes) => {
    const member = new Message(bytes);
    const id = member.integer(1);
    const connected = new RegExp(
      `^etcd_network_active_peers\\{.*Remote="${id.toString(16)}"\\} [1-9]`,
      'm',
    );
    return {
      name: member.text(2) || id.toString(16),
      address: member.text(4) || member.text(3),
      leader: id === own.leaderId,
      voter: member.number(5) === 0,
      healthy: id === own.id || metrics === undefined || connected.test(metrics),
    };
  });
}
