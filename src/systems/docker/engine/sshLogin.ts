import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { SshError } from './errors';
import { formatSshFailure, MAX_STDERR_LENGTH, SshConnection } from './sshConnection';
import type { Environment } from './target';

/** By default, sshd allows ten sessions. One keeps the login open, and one may still be closing. */
const MAX_CONNECTIONS = 8;
/** The steps of one command each have their own client, and should find the login of the step before. */
const UNUSED_TIMEOUT_MS = 30_000;
const CHECK_TIMEOUT_MS = 10_000;
const POLL_MS = 20;
/** A socket's path has up to 103 bytes on macOS. We add 24, and ssh 17. ssh also expands some characters. */
const USABLE_FOLDER = /^\/[\w./+-]{1,60}$/;

export interface SshCommand {
  args: readonly string[];
  env: Environment;
}

const logins = new Set<SshLogin>();

function closeLogins(): void {
  for (const login of logins) login.close();
}

/** Windows' ssh fails with a `ControlPath`. A master that the user runs comes first: its login may have needed a prompt. */
export function needsOwnLogin({ args, env }: SshCommand): Promise<boolean> {
  if (process.platform === 'win32') return Promise.resolve(false);
  return new Promise((resolve) => {
    const options = { env: { ...env }, timeout: CHECK_TIMEOUT_MS };
    execFile('ssh', ['-O', 'check', ...args], options, (error) => resolve(error?.code === 255));
  });
}

/** Returns a login with room for a connection, or undefined if there is no folder for its socket. */
export function loginFor(command: SshCommand): SshLogin | undefined {
  const found = [...logins].find((login) => login.hasRoomFor(command));
  if (found !== undefined) return found;
  const parent = USABLE_FOLDER.test(tmpdir()) ? tmpdir() : '/tmp';
  try {
    return new SshLogin(command, mkdtempSync(join(parent, 'cluster-backup-')));
  } catch {
    return undefined;
  }
}

/**
 * A master of OpenSSH, which carries several connections, because firewalls limit logins. Its own session is an unused
 * connection to the engine. That ends with our end of its input, so also if this process is killed.
 */
class SshLogin {
  readonly #child: ChildProcess;
  readonly #socket: string;
  readonly #unused: NodeJS.Timeout;
  #connections = 0;
  #isReady = false;
  #stderr = '';
  #exitCode: number | string | undefined;

  constructor(
    private readonly command: SshCommand,
    private readonly folder: string,
  ) {
    this.#socket = join(folder, 's');
    const args = ['-o', 'ControlMaster=yes', '-o', 'ControlPersist=no', '-S', this.#socket];
    const child = spawn('ssh', [...args, ...command.args], {
      env: { ...command.env },
      stdio: ['pipe', 'ignore', 'pipe'],
    });
    this.#child = child;
    const ended = (code: number | string) => {
      this.#exitCode = code;
      this.close();
    };
    child.on('error', ({ message }) => ended(message));
    child.once('exit', (code, signal) => ended(code ?? signal ?? 'unknown'));
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-MAX_STDERR_LENGTH);
    });
    // The engine closes a connection that never sends a request.
    child.stdin.on('error', () => undefined).write('GET /_ping HTTP/1.1\r\nHost: docker\r\n\r\n');
    child.unref();
    for (const pipe of [child.stdin, child.stderr]) if (pipe instanceof Socket) pipe.unref();
    this.#unused = setTimeout(() => {
      if (this.#connections === 0) this.close();
    }, UNUSED_TIMEOUT_MS).unref();
    if (logins.size === 0) process.once('exit', closeLogins);
    logins.add(this);
  }

  hasRoomFor(command: SshCommand): boolean {
    return (
      this.#connections < MAX_CONNECTIONS &&
      JSON.stringify(command) === JSON.stringify(this.command)
    );
  }

  /**
   * If the server refuses another session, ssh logs in for this connection.
   *
   * @param timeout milliseconds for the login
   * @throws `SshError`
   */
  async connect(timeout: number, signal: AbortSignal): Promise<SshConnection> {
    this.#connections++;
    try {
      await this.#untilReady(Date.now() + timeout, signal);
      const args = ['-o', 'ControlMaster=no', '-S', this.#socket, ...this.command.args];
      const connection = new SshConnection(args, this.command.env, () => this.#stderr);
      return connection.once('close', () => this.#release());
    } catch (error) {
      this.#release();
      throw error;
    }
  }

  close(): void {
    if (!logins.delete(this)) return;
    if (logins.size === 0) process.off('exit', closeLogins);
    clearTimeout(this.#unused);
    this.#child.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** ssh creates the socket when it has logged in. */
  async #untilReady(deadline: number, signal: AbortSignal): Promise<void> {
    while (!(this.#isReady ||= existsSync(this.#socket))) {
      if (this.#exitCode !== undefined)
        throw new SshError(formatSshFailure(this.#stderr, this.#exitCode));
      if (Date.now() > deadline) throw new SshError('ssh did not log in within the time limit.');
      await delay(POLL_MS);
      signal.throwIfAborted();
    }
  }

  #release(): void {
    if (--this.#connections > 0) return;
    if (this.#isReady) this.#unused.refresh();
    else this.close();
  }
}
