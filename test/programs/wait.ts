import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls `probe` until it returns a value. A probe that throws is retried.
 *
 * @throws on timeout, with the last probe's error, or when `giveUp` returns a reason
 */
export async function waitFor<T>(
  subject: string,
  probe: () => Promise<T | undefined> | T | undefined,
  options: { timeoutMs: number; everyMs?: number; giveUp?: () => string | undefined },
): Promise<T> {
  const deadline = Date.now() + options.timeoutMs;
  for (;;) {
    const probeStart = Date.now();
    let problem: unknown;
    const result = await Promise.resolve()
      .then(probe)
      .catch((error: unknown) => {
        problem = error;
        return undefined;
      });
    if (result !== undefined) return result;
    const reason = options.giveUp?.();
    if (reason !== undefined) throw new Error(`Waiting for ${subject}: ${reason}`);
    if (Date.now() > deadline) {
      const last = problem instanceof Error ? `: ${problem.message}` : '';
      throw new Error(`Waited ${options.timeoutMs} ms for ${subject}${last}`, { cause: problem });
    }
    // A probe can be expensive, so most of the time is left to the program that is waited for.
    await sleep(Math.max(options.everyMs ?? 100, 2 * (Date.now() - probeStart)));
  }
}
