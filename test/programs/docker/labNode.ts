import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { childOf, waitUntilReady } from './labNetwork';
import { exists } from '../folders';
import { type RunningProcess, run, startProcess } from '../processes';
import { waitFor } from '../wait';

/** A simulated machine for one engine, with its own process, network, mount and host name namespaces. */
export interface LabNode {
  readonly hostname: string;
  /** The host's ID of the node's first process. All other processes in the node end with it. */
  readonly pid: number;
  /**
   * Starts a program in the node. The returned `pid` is the program's, not its wrapper's. `env` is added to this
   * process's environment.
   */
  readonly start: (
    program: string,
    args: readonly string[],
    env?: NodeJS.ProcessEnv,
  ) => Promise<{ process: RunningProcess; pid: number }>;
  readonly stop: () => Promise<void>;
}

// The first process reaps orphans, like init. If the host has no control groups, v2 is mounted.
const init = `
hostname "$1"
ip link set lo up
grep -q ' /sys/fs/cgroup' /proc/self/mounts || mount -t cgroup2 none /sys/fs/cgroup || true
echo ready
while :; do sleep 3600 & wait; done
`;

/** Creates a node. The kernel kills all its processes when this process exits for any reason. */
export async function makeNode(name: string | undefined): Promise<LabNode> {
  const hostname = name ?? `node-${randomBytes(3).toString('hex')}`;
  const holder = startProcess('unshare', [
    '--net',
    '--uts',
    '--mount',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount-proc',
    'sh',
    '-c',
    init,
    'init',
    hostname,
  ]);
  await waitUntilReady(holder, 'the namespaces of an engine');
  const pid = await childOf(holder.pid);
  if (pid === undefined) throw new Error(`The namespaces of an engine ended: ${holder.output()}`);
  return {
    hostname,
    pid,
    start: async (program, args, env) => {
      const started = startProcess(
        'nsenter',
        ['-t', String(pid), '--net', '--uts', '--mount', '--pid', '--', program, ...args],
        // A stop signal for the program must not end its wrapper process.
        { stopTimeoutMs: 20_000, env: { ...process.env, ...env } },
      );
      const programPid = await waitFor(`${program} to start`, () => childOf(started.pid), {
        timeoutMs: 60_000,
        everyMs: 10,
        giveUp: () => (started.ended() ? `it ended:\n${started.output()}` : undefined),
      });
      return { process: started, pid: programPid };
    },
    stop: async () => {
      await holder.stop('SIGKILL');
      // The first process exits only after all others in the node.
      await waitFor(
        'the namespaces of an engine to end',
        async () => !(await exists(`/proc/${pid}`)) || undefined,
        { timeoutMs: 60_000, everyMs: 20 },
      );
    },
  };
}

/** Runs a program in a node and returns its output. */
export function runInNode(node: LabNode, program: string, ...args: string[]): Promise<string> {
  return run('nsenter', [
    '-t',
    String(node.pid),
    '--net',
    '--uts',
    '--mount',
    '--pid',
    '--',
    program,
    ...args,
  ]);
}

/** Makes folders below `parent`. */
export async function makeFolders(parent: string, ...names: string[]): Promise<string[]> {
  const folders = names.map((name) => join(parent, name));
  for (const folder of folders) await mkdir(folder, { mode: 0o700 });
  return folders;
}
