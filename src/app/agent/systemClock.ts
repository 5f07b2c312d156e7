import { setTimeout as delay } from 'node:timers/promises';
import type { AgentClock } from '../../core/agent/ports';

/** The limits for a whole sleep and for one timer. Timers stop while a machine is suspended. */
const LONGEST_MS = 60_000;
const PIECE_MS = 10_000;

/** The machine's clock. The time may jump, but the limit of a sleep does not depend on it. */
export const systemClock: AgentClock = {
  now: () => new Date(),
  async sleepUntil(time, signal) {
    const until = performance.now() + LONGEST_MS;
    for (;;) {
      const left = Math.min(time.getTime() - Date.now(), until - performance.now());
      if (!(left > 0) || signal.aborted) return;
      await delay(Math.min(left, PIECE_MS), undefined, { signal }).catch(() => undefined);
    }
  },
};
