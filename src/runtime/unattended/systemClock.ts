import { setTimeout as delay } from 'node:timers/promises';
import type { AgentClock } from '../../core/agent/ports';

/** The limits for a whole sleep and for one timer. Timers stop while a machine is suspended. */
const MAX_SLEEP_MS = 60_000;
const MAX_TIMER_MS = 10_000;

/** The machine's clock. The time may jump, but the limit of a sleep does not depend on it. */
export const systemClock: AgentClock = {
  now: () => new Date(),
  async sleepUntil(time, signal) {
    const until = performance.now() + MAX_SLEEP_MS;
    for (;;) {
      const remainingMs = Math.min(time.getTime() - Date.now(), until - performance.now());
      if (!(remainingMs > 0) || signal.aborted) return;
      await delay(Math.min(remainingMs, MAX_TIMER_MS), undefined, { signal }).catch(
        () => undefined,
      );
    }
  },
};
