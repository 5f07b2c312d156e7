import { Agent, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { inspect } from 'node:util';
import type Dockerode from 'dockerode';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { Duplex } from 'node:stream';
import { portOf } from './host';
import type { EngineTarget, Environment } from './target';
import { SshError } from './errors';
import type { EngineHost } from './host';

type Done = (error: Error | null, connection?: Duplex) => void;

/** Connections to one engine, whatever they run over; they are kept and used again. */
export class EngineLink extends Agent {
  readonly #open = new Set<Duplex>();

  constructor(
    private readonly target: EngineTarget,
    private readonly env: Environment,
  ) {
    // A look at a swarm asks eight things at once, and over ssh each new connection is a login.
    super({ keepAlive: true, maxFreeSockets: 8 });
  }

  // dockerode's modem writes all it is given into its debug text for each request, keys and open sockets too.
  [inspect.custom](): string {
    return `EngineLink ${this.target.where}`;
  }

  /** A connection is handed over only when it stands and, with TLS, when the certificate has been verified. */
  override createConnection(options: { signal?: AbortSignal }, done: Done): undefined {
    const { connection, ready } = this.#start();
    const { signal } = options;
    const { connect: limit } = this.target.timeouts;
    const cancel = (): void => void connection.destroy(new Error('aborted'));
    const timer = setTimeout(() => {
      connection.destroy(Object.assign(new Error('connect timeout'), { code: 'ETIMEDOUT' }));
    }, limit);
    let settled = false;
    const settle = (error: Error | null): void => {
      if (settled) return;
      settled = true;
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      if (error === null) done(null, connection);
      else done(error);
    };
    this.#open.add(connection);
    connection.once('error', settle);
    connection.once('close', () => {
      this.#open.delete(connection);
      settle(Object.assign(new Error('closed'), { code: 'ECONNRESET' }));
    });
    signal?.addEventListener('abort', cancel, { once: true });
    if (signal?.aborted) cancel();
    else if (ready === undefined) settle(null);
    else connection.once(ready, () => settle(null));
    return undefined;
  }

  override destroy(): void {
    super.destroy();
    for (const connection of this.#open) connection.destroy();
  }

  #start(): { connection: Duplex; ready: string | undefined } {
    const { host, tls, timeouts } = this.target;
    switch (host.kind) {
      case 'ssh': {
        // ssh keeps the limit for connecting itself, and what it is told is sent once it stands.
        const args = sshArguments(host, timeouts.connect);
        return { connection: new SshConnection(args, this.env), ready: undefined };
      }
      case 'socket':
        return { connection: connect({ path: host.path }), ready: 'connect' };
      case 'tcp': {
        const port = portOf(host, tls !== undefined);
        const name = host.host.replace(/^\[|\]$/g, '');
        if (tls === undefined) {
          return { connection: tuned(connect({ host: name, port })), ready: 'connect' };
        }
        const connection = connectTls({ host: name, port, ALPNProtocols: ['http/1.1'], ...tls });
        return { connection: tuned(connection), ready: 'secureConnect' };
      }
    }
  }
}

// Notices a peer that went away without a word while an answer of hours comes in.
function tuned<S extends Socket>(socket: S): S {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, 30_000);
  return socket;
}

export type Modem = Dockerode['modem'];
type BuildRequest = (options: object, ...rest: unknown[]) => void;

/**
 * dockerode's modem over our own connections. What the modem reads from the environment by itself (DOCKER_HOST,
 * DOCKER_CERT_PATH) is kept from it: which engine is meant has been said already, and certificates of another are not
 * to be mixed in.
 */
export function newModem(dockerode: typeof Dockerode, link: EngineLink): Modem {
  const modem: Modem = withoutDockerVariables(
    () => new dockerode({ host: 'docker', protocol: 'http' }).modem,
  );
  Object.assign(modem, { agent: link });
  const inner = modem as unknown as { buildRequest: BuildRequest };
  const build = inner.buildRequest.bind(modem);
  // An engine sends nobody elsewhere: a redirect fails instead of being followed.
  inner.buildRequest = (options, ...rest) => build({ ...options, maxRedirects: 0 }, ...rest);
  return modem;
}

// Its constructor reads them at once, and nobody else runs meanwhile.
function withoutDockerVariables<T>(make: () => T): T {
  const names = Object.keys(process.env).filter((name) => name.startsWith('DOCKER_'));
  const kept = names.map((name) => [name, process.env[name]] as const);
  for (const name of names) Reflect.deleteProperty(process.env, name);
  try {
    return make();
  } finally {
    for (const [name, value] of kept) process.env[name] = value;
  }
}

// Every status is an answer to the modem: it would read a failure's text without a limit.
const EVERY_STATUS = Object.fromEntries(
  Array.from({ length: 500 }, (_, index) => [index + 100, true]),
);

/** The beginning of the answer, whatever its status. */
export function dial(
  modem: Modem,
  options: Omit<Parameters<Modem['dial']>[0], 'statusCodes'>,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    // It takes the last character off a path with a question mark.
    const path = options.path.includes('?') ? `${options.path}&` : options.path;
    const all = { ...options, path, isStream: true, statusCodes: EVERY_STATUS };
    modem.dial(all, (error, result) => {
      if (error === null) resolve(result as IncomingMessage);
      else reject(error);
    });
  });
}

const KEPT_STDERR = 4096;
/** How long a program whose job is over may take to end, in milliseconds. */
const PATIENCE = 2000;

/**
 * Arguments of ssh for a connection to the engine over there, as docker/cli cli/connhelper makes them. The user's own
 * ssh checks the host's key and finds ours; it asks nothing. `parseHost` lets no word through that could be an option.
 *
 * @param connectTimeout milliseconds
 */
export function sshArguments(host: EngineHost & { kind: 'ssh' }, connectTimeout: number): string[] {
  return [
    ...['-o', 'BatchMode=yes', '-o', `ConnectTimeout=${Math.ceil(connectTimeout / 1000)}`, '-T'],
    ...(host.user === undefined ? [] : ['-l', host.user]),
    ...(host.port === undefined ? [] : ['-p', String(host.port)]),
    ...['--', host.host, 'docker'],
    ...(host.socket === undefined ? [] : ['--host', `unix://${host.socket}`]),
    ...['system', 'dial-stdio'],
  ];
}

/** A connection to an engine through the user's own ssh. Its failure is an `SshError` with what ssh said. */
export class SshConnection extends Duplex {
  readonly #child: ChildProcessWithoutNullStreams;
  #said = '';
  #outEnded = false;
  #code: number | string | undefined;

  constructor(args: readonly string[], env: Readonly<Record<string, string | undefined>>) {
    super({ allowHalfOpen: true, readableHighWaterMark: 256 * 1024 });
    const child = spawn('ssh', args, { env: { ...env }, windowsHide: true });
    this.#child = child;
    child.stdout.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause();
    });
    child.stdout.on('end', () => {
      this.#outEnded = true;
      this.#finish();
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#said = (this.#said + text).slice(-KEPT_STDERR);
    });
    // Its end tells more than a pipe that broke.
    child.stdin.on('error', () => undefined);
    child.once('error', (error: NodeJS.ErrnoException) => {
      this.destroy(
        error.code === 'ENOENT' ? new SshError('the program "ssh" is not on PATH.') : error,
      );
    });
    // Not 'close': a master connection that stays behind may hold its stderr open.
    child.once('exit', (code, signal) => {
      this.#code = code ?? signal ?? 'unknown';
      this.#finish();
    });
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    // Its memory is used again once it counts as written. Where the pipe broke, the end of ssh destroys this.
    this.#child.stdin.write(chunk, (error) => {
      if (!error) done();
    });
  }

  override _final(done: () => void): void {
    this.#child.stdin.end(() => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const child = this.#child;
    child.stdin.destroy();
    child.stdout.destroy();
    if (this.#code === undefined) {
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), PATIENCE).unref();
    }
    done(error);
  }

  #finish(): void {
    if (this.#code === undefined || !this.#outEnded || this.destroyed) return;
    if (this.#code === 0) this.push(null);
    else this.destroy(new SshError(sshReason(this.#said, this.#code)));
  }

  // What Node's HTTP client does to a socket and has no meaning here.
  setKeepAlive(): this {
    return this;
  }
  setNoDelay(): this {
    return this;
  }
  setTimeout(): this {
    return this;
  }
  ref(): this {
    this.#child.ref();
    return this;
  }
  unref(): this {
    this.#child.unref();
    return this;
  }
}

/** What ssh said, in one line. */
export function sshReason(said: string, code: number | string): string {
  const lines = said
    .split(/\r?\n/)
    // eslint-disable-next-line no-control-regex
    .map((line) => line.replace(/[\u0000-\u001f\u007f]+/g, ' ').trim())
    .filter((line) => line !== '' && !/^[@\s]+$/.test(line));
  const words = lines.slice(-4).join(' ').slice(-600);
  return words === '' ? `ssh ended with ${code} and printed nothing.` : `ssh says: ${words}`;
}
