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

/** A pool of keep-alive connections to one engine, over a socket, TCP or ssh. */
export class EngineConnectionPool extends Agent {
  readonly #open = new Set<Duplex>();

  constructor(
    private readonly target: EngineTarget,
    private readonly env: Environment,
  ) {
    // Reading a swarm takes eight parallel requests, and each new ssh connection needs a login.
    super({ keepAlive: true, maxFreeSockets: 8 });
  }

  // dockerode's modem formats all its options as debug text for each request, which would include keys and sockets.
  [inspect.custom](): string {
    return `EngineLink ${this.target.where}`;
  }

  /** Hands over a connection only once it is established and, with TLS, the certificate is verified. */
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
        // ssh enforces the connect timeout itself, and buffers input until it is connected.
        const args = sshArguments(host, timeouts.connect);
        return { connection: new SshConnection(args, this.env), ready: undefined };
      }
      case 'socket':
        return { connection: connect({ path: host.path }), ready: 'connect' };
      case 'tcp': {
        const port = portOf(host, tls !== undefined);
        const name = host.host.replace(/^\[|\]$/g, '');
        if (tls === undefined) {
          return { connection: tuneSocket(connect({ host: name, port })), ready: 'connect' };
        }
        const connection = connectTls({ host: name, port, ALPNProtocols: ['http/1.1'], ...tls });
        return { connection: tuneSocket(connection), ready: 'secureConnect' };
      }
    }
  }
}

// TCP keep-alive detects a peer that disappears during a response that takes hours.
function tuneSocket<S extends Socket>(socket: S): S {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, 30_000);
  return socket;
}

export type Modem = Dockerode['modem'];
type BuildRequest = (options: object, ...rest: unknown[]) => void;

/**
 * Creates dockerode's modem on top of the pool. DOCKER_HOST and DOCKER_CERT_PATH are hidden from it, because the engine
 * is already chosen and the certificates of another one must not be mixed in.
 */
export function createModem(dockerode: typeof Dockerode, link: EngineConnectionPool): Modem {
  const modem: Modem = withoutDockerVariables(
    () => new dockerode({ host: 'docker', protocol: 'http' }).modem,
  );
  Object.assign(modem, { agent: link });
  const inner = modem as unknown as { buildRequest: BuildRequest };
  const build = inner.buildRequest.bind(modem);
  // Engines never redirect, so a redirect fails instead of being followed.
  inner.buildRequest = (options, ...rest) => build({ ...options, maxRedirects: 0 }, ...rest);
  return modem;
}

// This is safe, because the modem's constructor reads the variables synchronously.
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

// Make the modem accept every status. Otherwise it reads error responses without a size limit.
const EVERY_STATUS = Object.fromEntries(
  Array.from({ length: 500 }, (_, index) => [index + 100, true]),
);

/** Sends a request, and resolves when the response starts, with any status. */
export function dial(
  modem: Modem,
  options: Omit<Parameters<Modem['dial']>[0], 'statusCodes'>,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    // The modem removes the last character of a path that contains a question mark.
    const path = options.path.includes('?') ? `${options.path}&` : options.path;
    const all = { ...options, path, isStream: true, statusCodes: EVERY_STATUS };
    modem.dial(all, (error, result) => {
      if (error === null) resolve(result as IncomingMessage);
      else reject(error);
    });
  });
}

const MAX_STDERR_LENGTH = 4096;
/** How long ssh may take to exit after SIGTERM. */
const KILL_AFTER_MS = 2000;

/**
 * Builds the ssh arguments for a remote engine, like docker/cli cli/connhelper. The user's ssh verifies the host key
 * and finds the login key, without prompts. `parseHost` rejects values that could be options.
 *
 * @param connectTimeout milliseconds
 */
export function sshArguments(host: EngineHost & { kind: 'ssh' }, connectTimeout: number): string[] {
  return [
    '-o',
    'BatchMode=yes',
    '-o',
    `ConnectTimeout=${Math.ceil(connectTimeout / 1000)}`,
    '-T',
    ...(host.user === undefined ? [] : ['-l', host.user]),
    ...(host.port === undefined ? [] : ['-p', String(host.port)]),
    '--',
    host.host,
    'docker',
    ...(host.socket === undefined ? [] : ['--host', `unix://${host.socket}`]),
    'system',
    'dial-stdio',
  ];
}

/** A connection to an engine through the user's ssh. It fails with an `SshError` that contains the output of ssh. */
export class SshConnection extends Duplex {
  readonly #child: ChildProcessWithoutNullStreams;
  #stderr = '';
  #outEnded = false;
  #exitCode: number | string | undefined;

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
      this.#stderr = (this.#stderr + text).slice(-MAX_STDERR_LENGTH);
    });
    // Ignored, because the exit of ssh explains more than a broken pipe.
    child.stdin.on('error', () => undefined);
    child.once('error', (error: NodeJS.ErrnoException) => {
      this.destroy(
        error.code === 'ENOENT' ? new SshError('the program "ssh" is not on PATH.') : error,
      );
    });
    // Not 'close': an ssh master connection may keep stderr open.
    child.once('exit', (code, signal) => {
      this.#exitCode = code ?? signal ?? 'unknown';
      this.#finish();
    });
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    // Wait for the write, because the buffer is reused afterwards. If the pipe broke, the exit of ssh destroys this
    // stream.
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
    if (this.#exitCode === undefined) {
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref();
    }
    done(error);
  }

  #finish(): void {
    if (this.#exitCode === undefined || !this.#outEnded || this.destroyed) return;
    if (this.#exitCode === 0) this.push(null);
    else this.destroy(new SshError(formatSshFailure(this.#stderr, this.#exitCode)));
  }

  // Node's HTTP client calls these socket methods, which do not apply to ssh.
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

/** Formats the error output of ssh as one line. */
export function formatSshFailure(stderr: string, code: number | string): string {
  const lines = stderr
    .split(/\r?\n/)
    // eslint-disable-next-line no-control-regex
    .map((line) => line.replace(/[\u0000-\u001f\u007f]+/g, ' ').trim())
    .filter((line) => line !== '' && !/^[@\s]+$/.test(line));
  const message = lines.slice(-4).join(' ').slice(-600);
  return message === '' ? `ssh ended with ${code} and printed nothing.` : `ssh says: ${message}`;
}
