import type { Socket } from 'node:net';
import { SocksClient } from 'socks';
import { messageOf } from '../../../core/errors';
import { type HttpProxy, portOf, proxyText, withoutBrackets } from '../../../host/network/proxy';
import { decodeLeniently } from './basicAuth';
import { httpErrors } from './httpErrors';
import type { HttpSettings } from './settings';

/** The protocol's limit. For a longer text, the library throws where no caller can catch it. */
const MAX_TEXT_BYTES = 255;
/** The caller has the time limit. The library can't do without one. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Asks a SOCKS 5 proxy to connect the socket to the server. The proxy looks up the server's name. */
export async function openSocksTunnel(
  socket: Socket,
  { url, advice, variable }: HttpProxy,
  { origin, where }: HttpSettings,
): Promise<void> {
  const fail = (reason: string, create = httpErrors.proxyRefused) => {
    socket.destroy();
    const message = `${where} could not be reached through ${variable}. The proxy ${proxyText(url)} ${reason}.`;
    return create({ message, next: advice });
  };
  const server = addressOf(new URL(origin));
  const login = { userId: decodeLeniently(url.username), password: decodeLeniently(url.password) };
  if (
    [server.host, login.userId, login.password].some(
      (text) => Buffer.byteLength(text) > MAX_TEXT_BYTES,
    )
  )
    throw fail(`accepts no user, password or host name of more than ${MAX_TEXT_BYTES} bytes`);
  try {
    await SocksClient.createConnection({
      command: 'connect',
      existing_socket: socket,
      proxy: { type: 5, ...addressOf(url), ...login },
      destination: server,
      timeout: LONGEST_TIMER_MS,
    });
  } catch (error) {
    // The library's error is not kept as the cause, because it contains the password.
    const reason = messageOf(error);
    const isRefusal = /initial handshake|authentication/i.test(reason);
    throw (
      socket.errored ??
      fail(
        `opened no tunnel: ${reason}`,
        isRefusal ? httpErrors.proxyRefused : httpErrors.unreachable,
      )
    );
  }
}

const addressOf = (url: URL) => ({
  host: withoutBrackets(url.hostname),
  port: Number(portOf(url)),
});
