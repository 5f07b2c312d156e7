import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { startDeadline } from './deadline';
import { noResponseError } from './httpErrors';
import type { ConnectionErrorContext } from './httpErrors';

/**
 * Sends a request, and resolves when its response starts. The time limit for headers applies after the body was sent,
 * and to each pause in which the server accepts no more of it. Later failures and cancelling destroy the response.
 *
 * @param body is read only once there is a connection
 */
export function exchange(
  request: ClientRequest,
  body: Readable | undefined,
  context: ConnectionErrorContext,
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
    signal.addEventListener('abort', cancel);
    body?.on('error', fail);

    request.on('error', (error) => {
      // A server may refuse an upload with a complete response, and then close the connection.
      if (response?.complete !== true) fail(error);
    });
    request.once('socket', () => {
      const deadline = startDeadline(
        timeouts.headers,
        () => fail(noResponseError(context)),
        () => !request.writableEnded && !request.writableNeedDrain,
      );
      request.once('response', deadline.stop).once('close', deadline.stop);
      request.on('drain', deadline.restart);
      if (body === undefined) request.end();
      else body.pipe(request);
    });
    request.once('response', (started) => {
      response = started;
      resolve(started);
    });
    request.once('close', () => {
      signal.removeEventListener('abort', cancel);
      reject(new Error('it was closed without a response'));
    });
  });
}
