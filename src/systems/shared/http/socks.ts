import { isIPv4, type Socket } from 'node:net';
import { finished } from 'node:stream';
import { type HttpProxy, portOf, proxyText, withoutBrackets } from '../../../host/network/proxy';
import { decodeLeniently } from './basicAuth';
import { httpErrors } from './httpErrors';
import type { HttpSettings } from './settings';

// RFC 1928, and RFC 1929 for the login.
const VERSION = 5;
const LOGIN_VERSION = 1;
const CONNECT = 1;
const Method = { none: 0, password: 2 };
const AddressType = { ipv4: 1, name: 3, ipv6: 4 };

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
  const ask = (request: number[], replyBytes: number) => {
    socket.write(Buffer.from(request));
    return readBytes(socket, replyBytes);
  };

  const methods = url.username === '' ? [Method.none] : [Method.none, Method.password];
  const [version, method = -1] = await ask([VERSION, methods.length, ...methods], 2);
  if (version !== VERSION) throw fail('does not use SOCKS 5');
  if (!methods.includes(method)) throw fail('requires a user and a password in its address');
  if (method === Method.password) {
    const login = [url.username, url.password].map(decodeLeniently).flatMap(withLength);
    const [, status] = await ask([LOGIN_VERSION, ...login], 2);
    if (status !== 0) throw fail('does not accept the user and the password in its address');
  }

  const request = [VERSION, CONNECT, 0, ...addressBytes(new URL(origin))];
  const [, reply = 0, , type, nameLength = 0] = await ask(request, 5);
  if (reply !== 0) throw fail(`could not connect to it (reply ${reply})`, httpErrors.unreachable);
  // The rest of the proxy's own address, and its port.
  const rest = type === AddressType.ipv4 ? 3 : type === AddressType.ipv6 ? 15 : nameLength;
  await readBytes(socket, rest + 2);
}

function addressBytes(server: URL): number[] {
  const host = withoutBrackets(server.hostname);
  const port = Number(portOf(server));
  const address = isIPv4(host)
    ? [AddressType.ipv4, ...host.split('.').map(Number)]
    : [AddressType.name, ...withLength(host)];
  return [...address, port >> 8, port & 0xff];
}

function withLength(text: string): number[] {
  const bytes = Buffer.from(text).subarray(0, 255);
  return [bytes.length, ...bytes];
}

function readBytes(socket: Socket, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const stopWatching = finished(socket, (error) => reject(error ?? new Error('it was closed')));
    const read = () => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes?.length !== count) return;
      stopWatching();
      socket.off('readable', read);
      resolve(bytes);
    };
    socket.on('readable', read);
    read();
  });
}
