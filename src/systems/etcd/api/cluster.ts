// Field numbers follow etcd-io/etcd api/etcdserverpb/rpc.proto.
import { hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { ConnectedCluster } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import type { Environment } from '../../shared/http/settings';
import { etcdErrors } from '../errors';
import { type Connection, loadConnection } from './connection';
import { GrpcClient } from './grpc';
import { Message } from '../database/protobuf';

/** A member that responds at a configured address. */
export interface Member {
  client: GrpcClient;
  id: bigint;
  clusterId: bigint;
  /** 0 without a leader. */
  leaderId: bigint;
  revision: number;
  appliedIndex: number;
  version: string;
  size: number;
  /** Reported since etcd 3.6. */
  quota: number | undefined;
  alarms: string[];
  isLearner: boolean;
}

/** An entry of the cluster's list of members. */
export interface ListedMember {
  id: bigint;
  /** Empty until the member has started. */
  name: string;
  peerUrls: string[];
  clientUrls: string[];
  isLearner: boolean;
}

export async function listMembers(
  client: GrpcClient,
  signal: AbortSignal,
): Promise<ListedMember[]> {
  return (await client.call('Cluster/MemberList', {}, signal)).list(2).map((bytes) => {
    const member = new Message(bytes);
    return {
      id: member.integer(1),
      name: member.text(2),
      peerUrls: member.list(3).map(String),
      clientUrls: member.list(4).map(String),
      isLearner: member.number(5) === 1,
    };
  });
}

const noLoginError = (message: string) =>
  etcdErrors.noLeader({
    message,
    next: 'A password works only with a leader. Start enough members to elect a leader. To save the data of one member, stop it, and copy member/snap/db from its data folder.',
  });

export class EtcdCluster {
  #login: Connection['login'];
  #clients: GrpcClient[] | undefined;

  constructor(
    readonly connected: ConnectedCluster,
    private readonly env: Environment,
  ) {}

  /** Returns the leader if its address is configured, or else the member with the newest data. */
  async survey(
    signal: AbortSignal,
  ): Promise<{ best: Member; members: Member[]; failures: Error[] }> {
    throwIfCancelled(signal);
    const { members: settings, login } = await loadConnection(this.connected, this.env);
    this.#login = login;
    this.#clients ??= settings.map((one) => new GrpcClient(one));
    const results = await Promise.all(
      this.#clients.map((client) => this.#readMember(client, signal).catch(asError)),
    );
    throwIfCancelled(signal);
    const failures = results.filter((one) => one instanceof Error);
    const members = results.flatMap((one) => (one instanceof Error ? [] : one));
    const [best] = members.sort((a, b) => rank(b) - rank(a) || b.revision - a.revision);
    if (best === undefined)
      throw (
        failures.find((one) => hasCode(one, 'etcd.noLeader')) ??
        failures[0] ??
        etcdErrors.badConnection({ message: 'ETCDCTL_ENDPOINTS has no address.' })
      );
    const other = members.find(({ clusterId }) => clusterId !== best.clusterId);
    if (other === undefined) return { best, members, failures };
    throw etcdErrors.mixedClusters({
      message: `${best.client.settings.where} and ${other.client.settings.origin} are in different clusters.`,
    });
  }

  /** Returns a member with a new login. @throws `etcd.noLeader` */
  async connect(signal: AbortSignal, { needsLeader = true } = {}): Promise<Member> {
    const { best } = await this.survey(signal);
    const message = `${best.client.settings.where} has no leader.`;
    if (best.leaderId !== 0n) await this.#logIn(best.client, signal);
    else if (needsLeader) throw etcdErrors.noLeader({ message });
    else if (this.#login !== undefined) throw noLoginError(message);
    return best;
  }

  close(): void {
    for (const client of this.#clients ?? []) client.close();
    this.#clients = undefined;
  }

  async #readMember(client: GrpcClient, signal: AbortSignal): Promise<Member> {
    const ask = () => client.call('Maintenance/Status', {}, signal);
    // A login needs a leader, so the status is first read without one. etcd 3.6 refuses that.
    const status = await ask().catch(async (error: unknown) => {
      if (!hasCode(error, 'etcd.denied')) throw error;
      await this.#logIn(client, signal);
      return ask();
    });
    const header = status.message(1);
    return {
      client,
      clusterId: header.integer(1),
      id: header.integer(2),
      revision: header.number(3),
      appliedIndex: status.number(7),
      version: status.text(2),
      size: status.number(3),
      leaderId: status.integer(4),
      alarms: [
        ...new Set(status.list(8).flatMap((text) => /alarm:(\w+)/.exec(String(text))?.[1] ?? [])),
      ],
      isLearner: status.number(10) === 1,
      quota: status.number(12) || undefined,
    };
  }

  async #logIn(client: GrpcClient, signal: AbortSignal): Promise<void> {
    if (this.#login === undefined) return;
    const { user, password } = this.#login;
    client.token = undefined;
    try {
      client.token = (
        await client.call('Auth/Authenticate', { 1: user, 2: password }, signal)
      ).text(2);
    } catch (error) {
      // Without a leader, etcd lets a login wait until its own time limit.
      if (
        hasCode(error, /^etcd\./) &&
        /no leader|timed out|deadline exceeded/.test(messageOf(error))
      )
        throw noLoginError(`${client.settings.where} can't reach a leader for the login.`);
      if (!messageOf(error).includes('authentication is not enabled')) throw error;
    }
  }
}

function rank({ id, leaderId, isLearner }: Member): number {
  if (isLearner) return 0;
  return id === leaderId ? 3 : leaderId === 0n ? 1 : 2;
}
