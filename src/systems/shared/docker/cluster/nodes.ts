import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { BlockList, isIP } from 'node:net';
import { isClusterBackupError } from '../../../../core/errors';
import type { ClusterStatus, ServerStatus } from '../../../../core/model';
import { listText } from '../../../../text/figures';
import { parseHost } from '../engine/host';
import type { NodeEngine, ReachedEngines } from './engines';
import type { SwarmNode } from './wire';
import { withTimeLimit } from '../../timeLimit';

/**
 * A name for each node, by id: its host name. Nodes may share one, e.g. a machine that left and joined again; the one
 * that is ready keeps the name, and the others are told apart by their id.
 */
export function nodeNames(nodes: readonly SwarmNode[]): Map<string, string> {
  const ready = (node: SwarmNode) => (node.Status?.State === 'ready' ? 0 : 1);
  const inOrder = [...nodes].sort((a, b) => ready(a) - ready(b) || (a.ID < b.ID ? -1 : 1));
  const names = new Map<string, string>();
  const taken = new Set<string>();
  for (const node of inOrder) {
    const hostname = node.Description?.Hostname || node.ID;
    const name = taken.has(hostname) ? `${hostname}.${node.ID}` : hostname;
    taken.add(name);
    names.set(node.ID, name);
  }
  return names;
}

/** A remark for each host name that several nodes share: their volumes are told apart by the names given here. */
export function sharedHostNames(nodes: readonly SwarmNode[]): string[] {
  const names = nodeNames(nodes);
  const byHostName = new Map<string, string[]>();
  for (const { ID, Description } of nodes) {
    const hostname = Description?.Hostname || ID;
    byHostName.set(hostname, [...(byHostName.get(hostname) ?? []), names.get(ID) ?? ID]);
  }
  return [...byHostName].flatMap(([hostname, sharing]) =>
    sharing.length < 2
      ? []
      : `${sharing.length} nodes have the host name ${hostname}; here they are called ${listText(sharing.sort())}.`,
  );
}

/** True for the answer of a manager whose swarm has lost its quorum (moby daemon/cluster/errors.go). */
export function saysLeaderless(error: unknown): boolean {
  return (
    isClusterBackupError(error) &&
    // The engine was asked before and answered: what it can't say in time is what a leader would know.
    (error.code === 'docker.timeout' ||
      /does not have a leader|has no leader|lost leader|context deadline exceeded/i.test(
        error.message,
      ))
  );
}

/**
 * How a swarm is.
 *
 * @param nodes undefined where the manager has no leader to list them
 */
export function swarmHealth(
  { main, manager }: Pick<ReachedEngines, 'main' | 'manager'>,
  nodes: SwarmNode[] | undefined,
): Omit<ClusterStatus, 'warnings'> {
  if (manager === undefined) return { ...withoutManager(main), servers: [] };
  if (nodes !== undefined) return healthByNodes(nodes, manager);
  const reason = `${main.node} is a manager, and its swarm has no leader: too few managers are running.`;
  return { health: 'noLeader', reason, servers: [], ...quorumOfInfo(manager) };
}

/** Why no manager can be asked. */
function withoutManager(main: NodeEngine): Pick<ClusterStatus, 'health' | 'reason'> {
  switch (main.state) {
    case 'locked':
      return {
        health: 'noLeader',
        reason: `The swarm on ${main.node} is locked: it needs its unlock key.`,
      };
    case 'inactive':
      return { health: 'degraded', reason: `The engine on ${main.node} is in no swarm.` };
    case 'active':
      return {
        health: 'degraded',
        reason: `${main.node} is a worker. Only a manager can list services.`,
      };
    default: {
      const why = main.info.Swarm?.Error;
      return {
        health: 'noLeader',
        reason: `The swarm on ${main.node} is in state "${main.state}"${why ? `: ${why}` : ''}.`,
      };
    }
  }
}

/** What a list of nodes says of its swarm. */
function healthByNodes(nodes: SwarmNode[], manager: NodeEngine): Omit<ClusterStatus, 'warnings'> {
  const names = nodeNames(nodes);
  const managers = nodes.filter(({ ManagerStatus }) => ManagerStatus !== undefined);
  const isUp = (node: SwarmNode) => node.Status?.State === 'ready';
  const reachable = (node: SwarmNode) => node.ManagerStatus?.Reachability === 'reachable';
  const servers: ServerStatus[] = nodes.map((node) => {
    const address = node.ManagerStatus?.Addr ?? node.Status?.Addr;
    const voter = node.ManagerStatus !== undefined;
    return {
      name: names.get(node.ID) ?? node.ID,
      ...(address && { address }),
      leader: node.ManagerStatus?.Leader === true,
      voter,
      healthy: isUp(node) && (!voter || reachable(node)),
    };
  });
  const alive = managers.filter(reachable).length;
  const quorum = { needed: Math.floor(managers.length / 2) + 1, alive, total: managers.length };
  const leader = managers.find(({ ManagerStatus }) => ManagerStatus?.Leader === true);
  const lost = servers.filter(({ healthy }) => !healthy);
  const lostNames = (voter: boolean) =>
    lost.filter((server) => server.voter === voter).map(({ name }) => name);
  const reasons = [
    ...sentence(lostNames(true), 'manager', 'unreachable'),
    ...sentence(lostNames(false), 'node', 'down'),
  ];
  return {
    ...(leader?.ManagerStatus?.Addr && { leader: leader.ManagerStatus.Addr }),
    ...(leader === undefined
      ? { health: 'noLeader', reason: `${manager.node} reports that the swarm has no leader.` }
      : alive < quorum.needed
        ? // A leader that has just lost the others goes on answering for a while.
          {
            health: 'noLeader',
            reason: `Only ${alive} of ${managers.length} managers can be reached; ${quorum.needed} are needed. ${reasons.join(' ')}`,
          }
        : reasons.length > 0
          ? { health: 'degraded', reason: reasons.join(' ') }
          : { health: 'healthy' }),
    servers,
    quorum,
  };
}

function sentence(names: string[], what: string, state: string): string[] {
  if (names.length === 0) return [];
  const one = names.length === 1;
  return [`The ${what}${one ? '' : 's'} ${names.join(', ')} ${one ? 'is' : 'are'} ${state}.`];
}

/** The quorum as an engine itself tells it. */
function quorumOfInfo({ info }: NodeEngine): Pick<ClusterStatus, 'quorum'> {
  const total = info.Swarm?.Managers ?? 0;
  if (total === 0) return {};
  return { quorum: { needed: Math.floor(total / 2) + 1, alive: 1, total } };
}

const LOOKUP_TIMEOUT_MS = 2_000;

/** Where nobody else can reach a machine, or only on its own cable. */
const own = new BlockList();
own.addSubnet('127.0.0.0', 8, 'ipv4');
own.addSubnet('169.254.0.0', 16, 'ipv4');
own.addAddress('0.0.0.0', 'ipv4');
own.addAddress('::', 'ipv6');
own.addAddress('::1', 'ipv6');
own.addSubnet('fe80::', 10, 'ipv6');

/** Addresses at which the main engine may be reached by others, best first; none where nothing is known. */
export async function ownAddresses(
  { main }: ReachedEngines,
  { signal }: { signal: AbortSignal },
): Promise<string[]> {
  const told = main.info.Swarm?.NodeAddr ?? '';
  if (told !== '') return [told];
  const address = await addressOf(main.engine.where, signal);
  return address === undefined ? [] : [address];
}

/**
 * The IP address behind an engine's own. A swarm is advertised at an address, never at a name, so a name is looked up;
 * one that only ssh knows gives none.
 *
 * @param where of the engine: `tcp://10.0.0.5:2376`, `ssh://ops@node1`
 * @param find looks a name up
 */
export async function addressOf(
  where: string,
  signal: AbortSignal,
  find: (name: string) => Promise<string> = async (name) => (await lookup(name)).address,
): Promise<string | undefined> {
  const host = parseHost(where);
  if (host.kind === 'socket') return undefined;
  const name = host.host.replace(/^\[|\]$/g, '');
  const address = isIP(name) === 0 ? await inTime(find(name), signal) : name;
  const version = address === undefined ? 0 : isIP(address);
  if (address === undefined || version === 0) return undefined;
  return own.check(address, version === 6 ? 'ipv6' : 'ipv4') ? undefined : address;
}

/** A system's look-up can't be ended, only be waited for no longer; without an answer it is only no proposal. */
async function inTime(found: Promise<string>, signal: AbortSignal): Promise<string | undefined> {
  signal.throwIfAborted();
  const over = withTimeLimit(signal, LOOKUP_TIMEOUT_MS);
  const ended = once(over, 'abort').then(() => undefined);
  const answer = await Promise.race([found.catch(() => undefined), ended]);
  signal.throwIfAborted();
  return answer;
}
