import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SeededRandom } from './seededRandom';

/** The backup folder's steps that fail on a full disk. */
const WRITES = ['create:partial', 'write', 'commit:sync', 'manifest:temp', 'delete:mark'];

/** Rejects a step that was frozen when its agent died. */
type Frozen = (error: Error) => void;

/** Injects faults into the steps of the agent's backup folder: a full disk, or the death of the process. */
export class Disk {
  isFull = false;
  /** The process dies after this many more steps with this prefix. */
  dies: { after: number; of: string } | undefined;
  private readonly frozen: Frozen[] = [];

  /** @param died called with the step before which the process died */
  constructor(
    private readonly dice: SeededRandom,
    private readonly died: (step: string) => void,
    private readonly passed: (step: string) => void,
    private readonly froze: () => void,
  ) {}

  /** The hook of one process's backup folder. */
  hookOf(isAlive: () => boolean): (step: string) => Promise<void> {
    return async (step) => {
      if (!isAlive()) await this.never();
      if (this.isLast(step)) {
        this.died(step);
        await this.never();
      }
      // A nearly full disk accepts some bytes before it fails.
      if (this.isFull && this.isWrite(step)) throw noSpace(step);
      this.passed(step);
    };
  }

  /** The hook for a user's command, which is never killed. */
  personsHook(): (step: string) => void {
    return (step) => {
      if (this.isFull && this.isWrite(step)) throw noSpace(step);
    };
  }

  /** Releases the frozen steps of dead agents. Call it when their backup folder is no longer checked. */
  thaw(): void {
    for (const reject of this.frozen.splice(0)) reject(new Error('It died here.'));
  }

  private isLast(step: string): boolean {
    if (this.dies === undefined || !step.startsWith(this.dies.of)) return false;
    if (--this.dies.after > 0) return false;
    this.dies = undefined;
    return true;
  }

  private isWrite(step: string): boolean {
    if (step === 'create:partial' || step === 'write') return this.dice.percent(40);
    return WRITES.includes(step);
  }

  private never(): Promise<never> {
    this.froze();
    return new Promise((_, reject) => this.frozen.push(reject));
  }
}

function noSpace(step: string): Error {
  return Object.assign(new Error(`ENOSPC: no space left on device, ${step}`), { code: 'ENOSPC' });
}

/**
 * Creates a temporary folder, in memory if possible. On a busy disk, each of a month's many flushes can take seconds.
 */
export function folderInMemory(name: string): Promise<string> {
  return mkdtemp(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), name));
}
