import type { Reply } from './adminRouter';
import type { DcosFault, FaultRule } from './contract';
import { page } from './pages';

/** The injected faults, and the requests that they apply to. */
export class Faults {
  #faults: { fault: DcosFault; line: RegExp; left: number; before: number }[] = [];

  inject(
    fault: DcosFault | undefined,
    { line = /^/, times = Infinity, after = 0 }: FaultRule = {},
  ) {
    if (fault === undefined) this.#faults = [];
    else this.#faults.push({ fault, line, left: times, before: after });
  }

  /** Returns the first matching fault, and counts its use. */
  take(line: string): DcosFault | undefined {
    for (const one of this.#faults) {
      if (one.left <= 0 || !one.line.test(line)) continue;
      if (one.before > 0) {
        one.before--;
        continue;
      }
      one.left--;
      return one.fault;
    }
    return undefined;
  }

  /** Returns the response of a fault that replaces the real one. */
  reply(fault: DcosFault | undefined): Reply | undefined {
    if (fault?.kind === 'answer') {
      const { status, body = '', headers = {} } = fault;
      return { status, body, headers };
    }
    if (fault?.kind === 'html') return page(fault.status);
    if (fault?.kind === 'limited') {
      const { retryAfter } = fault;
      const when = retryAfter instanceof Date ? retryAfter.toUTCString() : String(retryAfter);
      return page(429, { 'retry-after': when });
    }
    return undefined;
  }
}
