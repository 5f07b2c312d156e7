import { setMaxListeners } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { finished, type Readable } from 'node:stream';
import { startDeadline } from './deadline';
import { type ConnectionErrorContext, noResponseError, uploadStalledError } from './httpErrors';

/**
 * Sends a request, and resolves when its response starts. The time limit for headers applies after the body was sent,
 * and to each pause in which the server accepts no more of it. Later failures and cancelling destroy the response.
 *
 * After an upgrade (status 101), the `socket` of the response belongs to the caller.
 *
 * @param body is read only once there is a connection
 * @param options.detectStall limits the pauses of the upload by the idle timeout instead
 */
export function exchange(
  request: ClientRequest,
  body: Readable | undefined,
  context: ConnectionErrorContext,
  { detectStall = false } = {},
): Promise<IncomingMessage> {
  const { signal, timeouts } = context;
  return new Promise((resolve, reject) => {
    let response: IncomingMessage | undefined;
    const fail = (error: Error) => {
      reject(error);
      response?.destroy(error);
      request.destroy(error);
    };
    const cancel = () => fail(new Error('cancelled'));
    // Parallel requests share a signal, and each removes its listener when it closes.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', cancel);
    if (body !== undefined) finished(body, (error) => error && fail(error));

    request.on('error', (error) => {
      // A server may refuse an upload with a complete response, and then close the connection.
      if (response?.complete !== true) fail(error);
    });
    request.once('socket', () => {
      const sending = startDeadline(
        detectStall ? timeouts.idle : timeouts.headers,
        () => fail(detectStall ? uploadStalledError(context) : noResponseError(context)),
        () => !request.writableNeedDrain,
      );
      const waiting = startDeadline(
        timeouts.headers,
        () => fail(noResponseError(context)),
        () => !request.writableEnded,
      );
      request.on('drain', sending.restart);
      for (const { stop } of [sending, waiting]) request.once('response', stop).once('close', stop);
      if (body === undefined) request.end();
      else body.pipe(request);
    });
    request.once('response', (started) => {
      response = started;
      resolve(started);
    });
    if (request.hasHeader('upgrade')) {
      request.once('upgrade', (upgraded, socket, head) => {
        socket.unshift(head);
        resolve(upgraded);
      });
    }
    request.once('close', () => {
      signal.removeEventListener('abort', cancel);
      reject(new Error('it was closed without a response'));
    });
  });
}
