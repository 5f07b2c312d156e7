import type { Readable } from 'node:stream';
import { readResponseText } from '../../shared/http/readResponseText';
import { dockerErrors, purposeText } from './errors';

interface TextRequest {
  /** The engine, for messages. */
  where: string;
  /** For messages: "list its services". */
  purpose: string;
  /** The maximum size in bytes. */
  size: number;
  /** Milliseconds for a response of a few bytes. `Infinity`: no limit. */
  time: number;
}

/**
 * Reads a complete response of an engine.
 *
 * @throws `docker.badAnswer` if it is too large, `docker.timeout`, or the error of the stream
 */
export function readEngineResponse(
  body: Readable,
  { where, purpose, size, time }: TextRequest,
): Promise<string> {
  return readResponseText(body, {
    size,
    time,
    tooLarge: () =>
      dockerErrors.badAnswer({
        message: `The server at ${where} returned more than ${size / 1024} KiB. ${purposeText(purpose)}`,
      }),
    tooSlow: () =>
      dockerErrors.timeout({
        message: `Docker at ${where} started to respond, but did not finish within ${time / 1000} seconds. ${purposeText(purpose)}`,
      }),
  });
}
