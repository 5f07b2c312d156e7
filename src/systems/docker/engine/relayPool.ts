import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { Duplex, PassThrough } from 'node:stream';
import { ConnectionPool } from '../../shared/http/connectionPool';
import type { HttpSettings } from '../../shared/http/settings';
import dialScript from './dialRelay.script.js';
import type { DockerEngine } from './engine';
import { dockerErrors } from './errors';
import { runInContainer } from './exec';
import type { RelayHost } from './target';

export const RELAY_PORT = 2376;
/** On a node's own network, each relay takes one of these ports, so that several can run. */
export const NODE_PORTS = { first: 23700, last: 23799 };
export const RELAY_HEARTBEAT_MS = 10_000;
/** A node that missed the news of a new address gets it within 30 seconds (moby libnetwork/networkdb). */
const FIRST_DIAL_SECONDS = 40;
const LATER_DIAL_SECONDS = 10;
const WINDOW_BYTES = 2 * 1024 * 1024;
/** So large that only each stream's own window counts. */
const SESSION_WINDOW_BYTES = 2 ** 30;
/** HTTP/2's error code. */
const CANCEL = 8;

/** The connections to a relayed engine. They are streams of one HTTP/2 session, which a command in the gateway carries. */
export class RelayPool extends ConnectionPool {
  readonly #closed = new AbortController();
  readonly #onConnection: HttpSettings['onConnection'];
  readonly #heartbeat = setInterval(() => this.#ping(), RELAY_HEARTBEAT_MS).unref();
  #session: Promise<ClientHttp2Session> | undefined;
  #hasConnected = false;
  /** While this is set, only the heartbeat tries the node, so that a lost node delays no further request. */
  #failure: Error | undefined;

  constructor(
    settings: HttpSettings,
    private readonly host: RelayHost,
    private readonly manager: DockerEngine,
  ) {
    super(settings);
    this.#onConnection = settings.onConnection;
  }

  override async open(): Promise<Duplex> {
    if (this.#failure !== undefined) throw this.#failure;
    const session = await this.#currentSession();
    return new RelayedConnection(session.request({ ':method': 'POST' }));
  }

  override destroy(): void {
    clearInterval(this.#heartbeat);
    super.destroy();
    this.#closed.abort();
    void this.manager.close();
  }

  /** Keeps the task running. The next request reports a failure. */
  #ping(): void {
    this.#currentSession()
      .then((session) => session.ping(() => undefined))
      .catch(() => undefined);
  }

  async #currentSession(): Promise<ClientHttp2Session> {
    this.#session ??= this.#connect().catch((error: unknown) => {
      this.#session = undefined;
      throw error;
    });
    const awaited = this.#session;
    const session = await awaited;
    if (!session.closed && !session.destroyed) return session;
    if (this.#session === awaited) this.#session = undefined;
    return this.#currentSession();
  }

  async #connect(): Promise<ClientHttp2Session> {
    const { gateway, address, port, node } = this.host;
    const seconds = this.#hasConnected ? LATER_DIAL_SECONDS : FIRST_DIAL_SECONDS;
    const input = new PassThrough();
    const dial = await runInContainer(this.manager, gateway, {
      command: ['node', '-e', dialScript, address, String(port), String(seconds)],
      purpose: `reach the relay on ${node}`,
      signal: this.#closed.signal,
      input,
    });
    const channel = Object.assign(
      new Duplex({
        read: () => dial.output.resume(),
        // Node's HTTP/2 reads nothing during a write, so two waiting writers would hang. The window limits the buffer.
        write(chunk: Buffer, _encoding, done) {
          input.write(chunk);
          done();
        },
      }),
      { bytesRead: 0 },
    );
    dial.output.on('data', (chunk: Buffer) => {
      channel.bytesRead += chunk.length;
      if (!channel.push(chunk)) dial.output.pause();
    });
    const session = connect('http://relay', {
      createConnection: () => channel,
      maxSessionMemory: 256,
      settings: { initialWindowSize: WINDOW_BYTES },
    });
    const end = () => {
      session.destroy(resetError('the relay closed the connection'));
      channel.destroy();
      dial.output.destroy();
    };
    for (const part of [dial.output, channel, session]) part.on('error', end).on('close', end);
    await once(session, 'remoteSettings').catch(async () => {
      const { errors } = await dial.end();
      const ports =
        port === RELAY_PORT
          ? '7946 (TCP and UDP) and 4789 (UDP)'
          : `${NODE_PORTS.first} to ${NODE_PORTS.last} (TCP), which a drained manager needs,`;
      const advice = this.#hasConnected
        ? 'Check that the node is running.'
        : `Check that the ports ${ports} are open between the nodes.`;
      this.#failure = dockerErrors.unreachable({
        message: `The manager does not reach the relay on ${node} (${errors}). ${advice}`,
      });
      throw this.#failure;
    });
    this.#hasConnected = true;
    this.#failure = undefined;
    session.setLocalWindowSize(SESSION_WINDOW_BYTES);
    this.#onConnection?.(channel);
    return session;
  }
}

function resetError(message: string): Error {
  return Object.assign(new Error(message), { code: 'ECONNRESET' });
}

/** A stream as a socket. Node also ends a stream that was cut, so only the task's trailer proves that nothing is missing. */
class RelayedConnection extends Duplex {
  constructor(private readonly stream: ClientHttp2Stream) {
    super({ highWaterMark: 64 * 1024 });
    let outcome = 'the relay closed the connection';
    stream.on('trailers', (trailers: Record<string, unknown>) => {
      outcome = String(trailers['outcome']);
    });
    stream.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) stream.pause();
    });
    stream.on('end', () => {
      if (outcome === 'complete') this.push(null);
      else this.destroy(resetError(outcome));
    });
    stream.on('error', (error: Error) => this.destroy(resetError(error.message)));
    stream.on('close', () => {
      if (!stream.readableEnded) this.destroy(resetError('the relay closed the connection'));
    });
    this.once('end', () => this.end());
  }

  override _read(): void {
    this.stream.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    // The stream's events report a failure.
    this.stream.write(chunk, () => done());
  }

  override _final(done: () => void): void {
    this.stream.end(() => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    // Data for a destroyed stream would use up the session's window.
    this.stream.removeAllListeners('data').resume().close(CANCEL);
    done(error);
  }

  // Node's HTTP agent calls these on each socket.
  readonly setTimeout = () => this;
  readonly setKeepAlive = () => this;
  readonly setNoDelay = () => this;
  readonly ref = () => this;
  readonly unref = () => this;
}
