import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { Duplex } from 'node:stream';
import { SshError } from './errors';
import type { EngineHost } from './host';

export const MAX_STDERR_LENGTH = 4096;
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
    // ssh ends after 50 seconds without a response.
    '-o',
    'ServerAliveInterval=10',
    '-o',
    'ServerAliveCountMax=4',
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

/**
 * A connection to an engine through the user's ssh. It emits `spawn` when ssh has started, and fails with an `SshError`
 * that contains the output of ssh.
 */
export class SshConnection extends Duplex {
  readonly #child: ChildProcessWithoutNullStreams;
  #stderr = '';
  #outEnded = false;
  #exitCode: number | string | undefined;

  /** @param loginErrors the error output of the master, which alone reports a broken link */
  constructor(
    args: readonly string[],
    env: Readonly<Record<string, string | undefined>>,
    private readonly loginErrors = () => '',
  ) {
    super({ allowHalfOpen: true, readableHighWaterMark: 256 * 1024 });
    const child = spawn('ssh', args, { env: { ...env }, windowsHide: true });
    this.#child = child;
    child.once('spawn', () => this.emit('spawn'));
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
    // If the pipe broke, the exit of ssh destroys this stream.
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
    child.stderr.destroy();
    if (this.#exitCode === undefined) {
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref();
    }
    done(error);
  }

  #finish(): void {
    if (this.#exitCode === undefined || !this.#outEnded || this.destroyed) return;
    if (this.#exitCode === 0) this.push(null);
    else
      this.destroy(
        new SshError(formatSshFailure(this.#stderr || this.loginErrors(), this.#exitCode)),
      );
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
