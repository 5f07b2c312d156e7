import type { VaultClient } from '../api/client';
import type { VaultCluster } from '../api/cluster';
import { readMembers, readSealStatus, type SealStatus } from '../api/sys';
import { readServers, serverText } from '../unseal/servers';

/** The servers before a restore. Afterwards, the token may no longer be able to list them. */
export interface Survey {
  leader: VaultClient;
  seal: SealStatus;
  appliedIndex: number;
  /** The unsealed servers of this cluster that respond, with the leader. */
  working: VaultClient[];
  /** Describes the servers that will not get the snapshot. */
  absent: string[];
  /** Describes the servers that can't be asked from this machine. */
  unchecked: string[];
}

export async function surveyServers(cluster: VaultCluster, signal: AbortSignal): Promise<Survey> {
  // The check after a restore has to watch the leader itself.
  const leader = await cluster.leader(signal, { isDirect: true });
  const [seal, members] = await Promise.all([
    readSealStatus(leader, signal),
    readMembers(leader, signal),
  ]);
  const standbys = members?.filter((member) => !member.leader) ?? [];
  const hasAddresses = members?.some(({ address }) => address !== undefined) ?? false;
  const clientAt = (address: string | undefined) =>
    address !== undefined && cluster.mayContact(address) ? cluster.member(address) : undefined;
  const named = standbys.flatMap(({ address }) => clientAt(address) ?? []);
  const isComplete = members !== undefined && named.length === standbys.length;
  const servers = await readServers(
    [...new Set([leader, ...named, ...(isComplete ? [] : cluster.configured())])],
    signal,
  );
  // Behind a tunnel, a named address can belong to another cluster, which must not get the keys.
  const working = servers
    .filter(
      (one) =>
        one.client === leader ||
        (one.seal?.sealed === false && one.seal.clusterId === seal.clusterId),
    )
    .map(({ client }) => client);
  const absent: string[] = [];
  const unchecked = members
    ? []
    : ['any further servers (the token may not read sys/storage/raft/configuration)'];
  for (const { id, address } of standbys) {
    const server = servers.find(({ client }) => client === clientAt(address));
    if (server !== undefined && working.includes(server.client)) continue;
    if (!hasAddresses) unchecked.push(`${id} (the token may not read sys/ha-status)`);
    else if (address === undefined) absent.push(`${id} (not in contact with the leader)`);
    else if (server === undefined) unchecked.push(`${id} at ${address} (not in the configuration)`);
    else (server.seal?.sealed ? absent : unchecked).push(`${id} at ${serverText(server)}`);
  }
  return { leader, seal, appliedIndex: servers[0]?.appliedIndex ?? 0, working, absent, unchecked };
}
