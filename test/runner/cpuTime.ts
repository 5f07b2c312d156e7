import { readdirSync, readFileSync } from 'node:fs';
import { cpus } from 'node:os';

const TICKS_PER_SECOND = 100;

interface ProcessTime {
  pid: number;
  /** Its own time, and that of the children which it has waited for. */
  ticks: number;
}

/** Returns the running processes by the ID of their parent. The fields are those of proc_pid_stat(5). */
function readProcesses(): Map<number, ProcessTime[]> {
  const byParent = new Map<number, ProcessTime[]>();
  const names = process.platform === 'linux' ? readdirSync('/proc') : [];
  for (const pid of names.map(Number).filter(Number.isInteger)) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
      const fields = stat
        .slice(stat.lastIndexOf(')') + 2)
        .split(' ')
        .map(Number);
      const ticks = fields.slice(11, 15).reduce((a, b) => a + b);
      const parent = fields[1] ?? 0;
      byParent.set(parent, [...(byParent.get(parent) ?? []), { pid, ticks }]);
    } catch {
      // The process has just exited.
    }
  }
  return byParent;
}

/** For each measured child of this process: the last sum over its tree, and all that the sum has grown by. */
const trees = new Map<number, { last: number; used: number }>();

/** The time of a killed namespace is added to no parent, so the sum of a tree can fall. Only its growth counts. */
function sample(): void {
  const byParent = readProcesses();
  const ticksOfTree = ({ pid, ticks }: ProcessTime): number =>
    (byParent.get(pid) ?? []).reduce((sum, child) => sum + ticksOfTree(child), ticks);
  for (const child of byParent.get(process.pid) ?? []) {
    const tree = trees.get(child.pid);
    if (tree === undefined) continue;
    const ticks = ticksOfTree(child);
    tree.used += Math.max(0, ticks - tree.last);
    tree.last = ticks;
  }
}

let sampling: NodeJS.Timeout | undefined;

/**
 * Measures a child process with its servers and containers. The returned function tells the CPU seconds since its
 * previous call. It misses up to a second of a process that is killed, and returns 0 on other systems than Linux.
 */
export function measureProcessTree(pid: number): () => number {
  sampling ??= setInterval(sample, 1000).unref();
  const tree = { last: 0, used: 0 };
  trees.set(pid, tree);
  return () => {
    sample();
    const seconds = tree.used / TICKS_PER_SECOND;
    tree.used = 0;
    return seconds;
  };
}

/** Returns a function that tells which share of the machine's CPU time was used since its previous call. */
export function measureMachine(): () => number {
  const read = () =>
    cpus().reduce(
      (sum, { times }) => ({
        busy: sum.busy + times.user + times.nice + times.sys + times.irq,
        idle: sum.idle + times.idle,
      }),
      { busy: 0, idle: 0 },
    );
  let last = read();
  return () => {
    const first = last;
    last = read();
    const busy = last.busy - first.busy;
    return busy / (busy + last.idle - first.idle);
  };
}
