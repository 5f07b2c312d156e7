import * as z from 'zod';
import { coreErrors } from '../../core/errors';
import type { RunContext, Recovery, RecoveryStep } from '../../core/ports';
import { shellWord } from '../../text/escape';
import { counted, listText } from '../../text/figures';
import type { ConsulConnections } from './connections';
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
 * @throws `core.unsupported` if the cluster has a leader
 */
export async function readRecovery(
  connections: ConsulConnections,
  { signal }: RunContext,
): Promise<Recovery> {
  const cluster = connections.name;
  const client = await connections.client();
  const { health } = await readSettledStatus(client, signal);
  if (health !== 'noLeader') {
    throw coreErrors.unsupported({
      message: `"${cluster}" has a leader, so there is nothing to recover.`,
      next: 'To go back to an earlier state, restore a backup.',
    });
  }
  const options = { purpose: 'recover its quorum', signal };
  const self = await client.json('/v1/agent/self', selfSchema, options).catch(() => undefined);
  const members = await client.json('/v1/agent/members', membersSchema, options);
  const remaining = members.flatMap(({ Name, Addr, Status, Tags }): RemainingServer[] => {
    const { role, id, port } = Tags ?? {};
    if (Status !== ALIVE || role !== 'consul' || id === undefined) return [];
    const host = Addr.includes(':') ? `[${Addr}]` : Addr;
    return [{ name: Name, id, address: `${host}:${port ?? 8300}` }];
  });
  return {
    summary: `No leader can be elected: ${counted(remaining.length, 'server')} still ${remaining.length === 1 ? 'runs' : 'run'} (${listText(remaining.map(({ name }) => name))}). If the others will come back, start them instead.`,
    state: 'lost',
    steps: recoverySteps(cluster, remaining, self?.DebugConfig.DataDir ?? '/opt/consul'),
  };
}

function recoverySteps(
  cluster: string,
  remaining: readonly RemainingServer[],
  folder: string,
): RecoveryStep[] {
  const peers = remaining.map(({ id, address }) => ({ id, address, non_voter: false }));
  const file = shellWord(`${folder}/raft/peers.json`);
  const byHand = { destructive: false, automatic: false };
  const servers = listText(remaining.map(({ name }) => name));
  return [
    {
      ...byHand,
      id: 'save',
      title: 'Back up the remaining data',
      detail: 'A backup in the mode "stale" needs no leader.',
      state: 'next',
      commands: [`cluster-backup backup ${shellWord(cluster)} --mode stale`],
    },
    {
      ...byHand,
      id: 'peers',
      title: 'Tell the remaining servers that they are the only ones',
      detail: `Stop Consul on ${servers}. Then run these commands ${remaining.length === 1 ? 'there' : 'on each of them, with its own data folder'}.`,
      state: 'next',
      commands: [
        `printf '%s\\n' ${shellWord(JSON.stringify(peers))} > ${file}`,
        `chown --reference=${shellWord(`${folder}/node-id`)} ${file}`,
      ],
    },
    {
      ...byHand,
      id: 'start',
      title: 'Start Consul on them',
      detail:
        'Consul reads the file, deletes it, and has a leader within seconds. Then add new servers as usual, with empty data folders.',
      state: 'waiting',
      commands: [],
    },
    {
      ...byHand,
      id: 'compare',
      title: 'Compare the cluster with the last backup',
      detail:
        'Data that only the lost servers had is missing. To see what, plan a restore of the last backup; it changes nothing.',
      state: 'waiting',
      commands: [
        'cluster-backup list',
        `cluster-backup restore BACKUP --to ${shellWord(cluster)} --dry-run`,
      ],
    },
  ];
}
