import { readFile } from 'node:fs/promises';
import { type RunningProcess, run, startProcess } from '../processes';
import { waitFor } from '../wait';

/** A private network shared by the engines of this process, and invisible from outside. */
export interface LabNetwork {
  /** Connects the network namespace of `pid`. Returns its address and the name of its veth link (`cable`). */
  readonly plugIn: (pid: number) => Promise<{ address: string; cable: string }>;
  /** Sets a link up or down. */
  readonly setCable: (cable: string, up: boolean) => Promise<void>;
  /** Call this once for each `joinLabNetwork`. The last call removes the network. */
  readonly leave: () => Promise<void>;
}

const network = '10.199.0';
let sharedNetwork: Promise<LabNetwork> | undefined;
let users = 0;

/**
 * Returns the lab network of this process. Its namespaces are anonymous, so they end with the process that owns them.
 */
export function joinLabNetwork(): Promise<LabNetwork> {
  users += 1;
  sharedNetwork ??= createLabNetwork();
  sharedNetwork.catch(() => {
    users = 0;
    sharedNetwork = undefined;
  });
  return sharedNetwork;
}

async function createLabNetwork(): Promise<LabNetwork> {
  const holder = startProcess('unshare', [
    '--net',
    'sh',
    '-ec',
    'ip link set lo up; ip link add lab type bridge; ip link set lab up; echo ready; exec sleep infinity',
  ]);
  await waitUntilReady(holder, 'the private network of the engines');
  const inside = (...args: string[]): Promise<string> => runInNetwork(holder.pid, 'ip', ...args);
  let count = 0;
  return {
    plugIn: async (pid) => {
      count += 1;
      const cable = `cable${count}`;
      const address = `${network}.${count}`;
      await inside(
        'link',
        'add',
        cable,
        'type',
        'veth',
        'peer',
        'name',
        'eth0',
        'netns',
        String(pid),
      );
      await inside('link', 'set', cable, 'master', 'lab', 'up');
      await runInNetwork(pid, 'ip', 'addr', 'add', `${address}/24`, 'dev', 'eth0');
      await runInNetwork(pid, 'ip', 'link', 'set', 'eth0', 'up');
      return { address, cable };
    },
    setCable: async (cable, up) => {
      await inside('link', 'set', cable, up ? 'up' : 'down');
    },
    leave: async () => {
      users -= 1;
      if (users > 0) return;
      sharedNetwork = undefined;
      await holder.stop('SIGKILL');
    },
  };
}

function runInNetwork(pid: number, program: string, ...args: string[]): Promise<string> {
  return run('nsenter', ['-t', String(pid), '--net', program, ...args]);
}

/** Waits until the process printed `ready`. */
export async function waitUntilReady(holder: RunningProcess, subject: string): Promise<void> {
  await waitFor(subject, () => (/^ready$/m.test(holder.output()) ? true : undefined), {
    timeoutMs: 60_000,
    everyMs: 20,
    giveUp: () => (holder.ended() ? `it ended:\n${holder.output()}` : undefined),
  });
}

/** Returns the only child of a wrapper process, or undefined if there is none. */
export async function childOf(pid: number): Promise<number | undefined> {
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8').catch(() => '');
  const first = children.trim().split(' ')[0];
  return first ? Number(first) : undefined;
}
