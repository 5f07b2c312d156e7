import { PassThrough, type Readable } from 'node:stream';
import { adviceOf, advise } from '../../../core/advice';
import { hasCode, rewordError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';

/** The default is 30 seconds in later releases of 1.22, and 15 minutes since 2.0 (hashicorp/consul#22739, #23267). */
const SHORTEST_LIMIT_MS = 29_000;
/** Go closes the connection at the limit, and gives no reason. */
const CLOSED = /^(http\.(cut|reset)|consul\.restore(NotSent|Unconfirmed|Rejected))$/;

type Explain = (error: unknown) => unknown;

/** Starts timing a transfer. The result adds Consul's time limits to an error that they may have caused. */
export function timeTransfer({ clock }: Pick<RunContext, 'clock'>): Explain {
  const began = clock.now().getTime();
  return (error) => {
    const elapsed = clock.now().getTime() - began;
    if (elapsed < SHORTEST_LIMIT_MS || !hasCode(error, CLOSED)) return error;
    const hint = `The transfer ended after ${Math.round(elapsed / 1000)} seconds. Consul 1.22 and later limit this time: if that is the cause, raise http_config.read_timeout and http_config.write_timeout on the agent.`;
    return rewordError(error, (info) => ({ next: advise`${adviceOf(info)} ${hint}` }));
  };
}

/** Returns the same bytes, and the explained error. */
export function withExplainedError(source: Readable, explain: Explain): Readable {
  const result = new PassThrough();
  source.on('error', (error) => result.destroy(explain(error) as Error));
  // The reader may start after the error, and still gets it.
  result.on('error', () => undefined).on('close', () => source.destroy());
  return source.pipe(result);
}
