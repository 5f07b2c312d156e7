import type { AgentClock } from '../../../../src/core/agent/ports';

/** The maximum time until a sleeper notices that the clock was changed. */
const NOTICED_MS = 60_000;
/** More turns than this in a quarter of an hour indicate a busy loop. */
const MAX_TURNS = 1000;
const QUARTER = 900_000;

interface Sleeper {
  agent: number;
  /** By the machine's clock. */
  until: number;
  /** In real time. */
  noticed: number;
  wake: () => void;
}

/** A simulated machine: real time, an adjustable clock, and the agents that sleep on it. Times are in milliseconds. */
export class Machine {
  isAwake = true;
  /** How far its clock is off. */
  offset = 0;
  private sleepers: Sleeper[] = [];
  private turns = 0;
  private countedFrom = 0;

  /** @param real time since 1970, unaffected by clock changes */
  constructor(public real: number) {}

  now(): number {
    return this.real + this.offset;
  }

  set(offset: number): void {
    this.offset = offset;
    for (const sleeper of this.sleepers) sleeper.noticed = this.real + NOTICED_MS;
  }

  isAsleep(agent: number): boolean {
    return this.sleepers.some((sleeper) => sleeper.agent === agent);
  }

  /** Removes the timers of a dead agent. */
  removeSleepers(agent: number): void {
    this.sleepers = this.sleepers.filter((sleeper) => sleeper.agent !== agent);
  }

  /** Returns the real time at which the first sleeper wakes. */
  nextWaking(): number {
    if (!this.isAwake) return Infinity;
    return Math.min(...this.sleepers.map((sleeper) => this.wakingOf(sleeper)));
  }

  advance(real: number): void {
    if (real > this.countedFrom + QUARTER) [this.turns, this.countedFrom] = [0, real];
    this.real = Math.max(this.real, real);
  }

  wakeSleepers(): void {
    if (!this.isAwake) return;
    const due = this.sleepers.filter((sleeper) => this.wakingOf(sleeper) <= this.real);
    for (const { wake } of due) wake();
  }

  /** Returns the clock for one agent, which works while that agent is alive. */
  clockOf(agent: number, isAlive: () => boolean): AgentClock {
    return {
      now: () => new Date(this.now()),
      sleepUntil: (time, signal) =>
        new Promise((resolve) => {
          if (!isAlive()) return;
          this.turns += 1;
          if (this.turns > MAX_TURNS) throw new Error('The agent never rests.');
          const until = time.getTime();
          if (signal.aborted || until <= this.now()) {
            resolve();
            return;
          }
          const wake = () => {
            signal.removeEventListener('abort', wake);
            this.sleepers = this.sleepers.filter((other) => other !== sleeper);
            resolve();
          };
          const sleeper: Sleeper = { agent, until, noticed: Infinity, wake };
          this.sleepers.push(sleeper);
          signal.addEventListener('abort', wake);
        }),
    };
  }

  private wakingOf({ until, noticed }: Sleeper): number {
    return Math.min(until - this.offset, noticed);
  }
}
