import * as z from 'zod';
import { coreErrors } from '../../core/errors';
import type { RunContext, Recovery, RecoveryStep } from '../../core/ports';
import { shellWord } from '../../text/escape';
import { counted, listText } from '../../text/figures';
import { unlessDenied } from './api/client';
import type { ConsulConnections } from './connections';
import { BOOTSTRAP_ACLS, START_NEW_SERVERS } from './errors';
import { readSettledStatus } from './status';

const selfSchema = z.looseObject({
  DebugConfig: z.looseObject({ DataDir: z.string().min(1) }),
});
const membersSchema = z.array(
  z.looseObject({
    Name: z.string(),
    Addr: z.string(),
    /** 1: alive (hashicorp/serf, `MemberStatus`). */
    Status: z.number(),
    Tags: z.record(z.string(), z.string()).nullish(),
  }),
);
const ALIVE = 1;
const BY_HAND = { destructive: false, automatic: false };

/** A running server, with the fields that `raft/peers.json` needs. */
interface RemainingServer {
  name: string;
  id: string;
  address: string;
}

/**
 * Returns the steps to recover a lost quorum. The user runs them on the servers: `raft/peers.json`, which Consul reads
 * once at startup, makes the remaining servers the only members.
 *
 * @throws `core.unsupported` if the cluster is healthy
 */
export async function readRecovery(
  connections: ConsulConnections,
  { signal }: RunContext,
): Promise<Recovery> {
  const cluster = connections.name;
  const client = await connections.client(signal);
  const { health, servers, serverIds, reason = '' } = await readSettledStatus(client, signal);
  if (health === 'degraded') return degradedRecovery(reason);
  if (health === 'healthy') {
    throw coreErrors.unsupported({
      message: `"${cluster}" has a leader, so there is nothing to recover.`,
      next: 'To go back to an earlier state, restore a backup.',
    });
  }
  if (servers.length === 0) return newClusterRecovery(cluster);
  const options = { purpose: 'recover its quorum', signal };
  // A server that was restarted without a leader can't resolve tokens.
  const [self, members = []] = await Promise.all([
    unlessDenied(client.json('/v1/agent/self', selfSchema, options)),
    unlessDenied(client.json('/v1/agent/members', membersSchema, options)),
  ]);
  const alive = members.flatMap(({ Name, Addr, Status, Tags }): RemainingServer[] => {
    const { role, id, port } = Tags ?? {};
    if (Status !== ALIVE || role !== 'consul' || id === undefined) return [];
    const host = Addr.includes(':') ? `[${Addr}]` : Addr;
    return [{ name: Name, id, address: `${host}:${port ?? 8300}` }];
  });
  // A server that has joined without a leader is empty, and does not start with peers.json (hashicorp/consul#2782).
  const isPeer = ({ id, address }: RemainingServer) =>
    serverIds.length > 0
      ? serverIds.includes(id)
      : servers.some((peer) => peer.address === address);
  const remaining = alive.filter(isPeer);
  const empty = alive.filter((server) => !isPeer(server)).map(({ name }) => name);
  const leaveOut =
    empty.length > 0 ? ` Leave out ${listText(empty)}: new servers have no data to recover.` : '';
  const running =
    remaining.length === 0
      ? 'Consul does not show which servers still run'
      : `${counted(remaining.length, 'server')} still ${remaining.length === 1 ? 'runs' : 'run'} (${listText(remaining.map(({ name }) => name))})`;
  return {
    summary: `No leader can be elected: ${running}. If the others will come back, start them instead.${leaveOut}`,
    state: 'lost',
    steps: recoverySteps(cluster, remaining, self?.DebugConfig.DataDir),
  };
}

function degradedRecovery(reason: string): Recovery {
  const step: RecoveryStep = {
    ...BY_HAND,
    id: 'start',
    title: 'Start or replace the servers that are not healthy',
    detail:
      'Start Consul on a server that has stopped. If a server is behind, check its load and its network. Replace a lost server with an empty one, and then run "consul force-leave" with the name of the lost server.',
    state: 'next',
    commands: [],
  };
  const summary = `${reason} The cluster has a leader, and needs no restore.`;
  return { summary, state: 'degraded', steps: [step] };
}

/** Empty servers have no Raft state that `peers.json` could recover. */
function newClusterRecovery(cluster: string): Recovery {
  return {
    summary:
      'Consul lists no voters: its servers are new, or this agent reaches none of them. If an earlier server remains, add it to "address", and recover that one instead.',
    state: 'lost',
    steps: [
      {
        ...BY_HAND,
        id: 'start',
        title: 'Start the servers',
        detail: `${START_NEW_SERVERS} They elect a leader when as many have joined as "bootstrap_expect" says.`,
        state: 'next',
        commands: [],
      },
      {
        ...BY_HAND,
        id: 'restore',
        title: 'If the servers are empty, restore the last backup',
        detail: `With ACLs, you need a token. ${BOOTSTRAP_ACLS} The plan ends with the command that restores its backup.`,
        state: 'waiting',
        commands: [`cluster-backup restore ${shellWord(cluster)} --dry-run`],
      },
    ],
  };
}

/** @param folder as a word for the shell */
function peersStep(remaining: readonly RemainingServer[], folder: string): RecoveryStep {
  const peers = remaining.map(({ id, address }) => ({ id, address, non_voter: false }));
  const file = `${folder}/raft/peers.json`;
  const isKnown = peers.length > 0;
  const print = isKnown
    ? `printf '%s\\n' ${shellWord(JSON.stringify(peers))}`
    : `printf '[{"id":"%s","address":"%s","non_voter":false}]\\n' "$(cat ${folder}/node-id)" "\${address:?}"`;
  return {
    ...BY_HAND,
    id: 'peers',
    title: 'Tell the remaining servers that they are the only ones',
    detail: isKnown
      ? 'When the copy is complete, run these commands on each remaining server.'
      : 'When the copy is complete, set the address of the server, e.g. address=10.0.0.1:8300, and run these commands. If several servers remain, each needs the entries of all in its file.',
    state: 'waiting',
    commands: [`${print} > ${file}`, `chown --reference=${folder}/node-id ${file}`],
  };
}

function recoverySteps(
  cluster: string,
  remaining: readonly RemainingServer[],
  dataDir: string | undefined,
): RecoveryStep[] {
  const folder = dataDir === undefined ? '"${data:?}"' : shellWord(dataDir.replace(/\/+$/, ''));
  const servers = listText(remaining.map(({ name }) => name)) || 'each remaining server';
  const setFolder = dataDir === undefined ? ' Set its data folder, e.g. data=/opt/consul.' : '';
  return [
    {
      ...BY_HAND,
      id: 'save',
      title: 'Back up the remaining data',
      detail:
        'A backup in the mode "stale" needs no leader. If it is incomplete or fails, continue with the next step. If it names a record that crashes Consul, these servers may not start again: use a version that loads the record, or restore the keys into new servers.',
      state: 'next',
      commands: [`cluster-backup backup ${shellWord(cluster)} --mode stale`],
    },
    {
      ...BY_HAND,
      id: 'copy',
      title: 'Stop Consul, and copy its data folder',
      detail: `Stop Consul on ${servers}.${setFolder} Then copy the data folder of each server, because the next steps rewrite it. If they fail, put the copy back.`,
      state: 'next',
      commands: [`copy=$(mktemp -d ${folder}.copy-XXXXXX) && cp -a ${folder}/. "$copy"`],
    },
    peersStep(remaining, folder),
    {
      ...BY_HAND,
      id: 'start',
      title: 'Start Consul on them',
      detail:
        'Consul reads the file, deletes it, and has a leader within seconds. Then add new servers as usual, with empty data folders.',
      state: 'waiting',
      commands: [],
    },
    {
      ...BY_HAND,
      id: 'compare',
      title: 'Compare the cluster with the last backup',
      detail:
        'Do not restore the whole backup if the cluster has your data: the cluster can be newer than every backup, and what the plan deletes or changes would be lost. The plan itself changes nothing. If it creates keys that you miss, restore only those. If it uses the backup of step 1, also compare with the backup before it.',
      state: 'waiting',
      commands: [`cluster-backup restore ${shellWord(cluster)} --dry-run`],
    },
  ];
}
