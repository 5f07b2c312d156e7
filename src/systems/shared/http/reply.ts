import type { IncomingMessage } from 'node:http';
import { finished, type Readable, Transform } from 'node:stream';
import {
  connectionError,
  type ConnectionErrorContext,
  stalledError,
  tooLargeError,
} from './httpErrors';
import { StallDetector } from './stallDetector';

/** A response whose headers have arrived. */
export interface HttpReply {
  status: number;
  /** Repeated headers are joined. */
  headers: Readonly<Record<string, string>>;
  /** Fails if it ends early, stalls or is cancelled. Destroying it ends the request. */
  body: Readable;
}

interface BodyLimits {
  /** Less than this, for the idle timeout, is a stall. With 0, any byte counts as progress. Default: 1 KiB. */
  minBytesPerSecond?: number | undefined;
  /** Default: no limit. */
  maxBytes?: number | undefined;
  /** Replaces the `http.*` error with which the body fails. */
  mapError?: (error: Error) => Error;
}

/** Puts the idle timeout and a size limit on a response. */
export function toReply(
  response: IncomingMessage,
  context: ConnectionErrorContext,
  limits: BodyLimits,
): HttpReply {
  const headers = Object.entries(response.headers).map(
    ([name, value = '']) => [name, Array.isArray(value) ? value.join(', ') : value] as const,
  );
  return {
    status: response.statusCode ?? 0,
    headers: Object.fromEntries(headers),
    body: guardBody(response, context, limits),
  };
}

function guardBody(
  body: Readable,
  context: ConnectionErrorContext,
  { minBytesPerSecond, maxBytes = Infinity, mapError = (error) => error }: BodyLimits,
): Readable {
  const pace = new StallDetector(context.timeouts.idle, minBytesPerSecond);
  let received = 0;
  const out = new Transform({
    highWaterMark: 256 * 1024,
    transform(chunk: Buffer, _encoding, done) {
      received += chunk.length;
      pace.received(chunk.length);
      if (received > maxBytes) done(mapError(tooLargeError(context.where, maxBytes)));
      else done(null, chunk);
    },
    destroy(error, done) {
      clearInterval(timer);
      body.destroy();
      done(error);
    },
  });
  const timer = setInterval(() => {
    if (out.writableNeedDrain) pace.restart();
    else if (pace.hasStalled()) out.destroy(mapError(stalledError(context, received)));
  }, pace.checkIntervalMs);
  finished(body, (error) => {
    clearInterval(timer);
    if (error) out.destroy(mapError(connectionError(error, { ...context, received })));
  });
  body.pipe(out);
  return out;
}
