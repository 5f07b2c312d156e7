import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll } from '../../../core/util/poll';
import { runProgram } from '../../programs/runProgram';
import { sshOptions, type SshLogin, type SshService } from './command';
import { SshConnection } from './connection';
import { SSH_FAILED, SshError } from './failures';

const CHECK_TIMEOUT_MS = 10_000;
const POLL_MS = 20;
/** A socket's path has up to 103 bytes on macOS. We add 24, and ssh 17. ssh also expands some characters. */
const USABLE_FOLDER = /^\/[\w./+-]{1,60}$/;

/** A master that the user runs comes first: its login may have needed a prompt. */
export async function needsOwnMaster({ args, env }: SshLogin): Promise<boolean> {
  const options = { env, timeoutMs: CHECK_TIMEOUT_MS };
  return (await runProgram('ssh', ['-O', 'check', ...args], options)).exitCode === SSH_FAILED;
}

/**
 * A master of OpenSSH. Its own session is an unused run of the command. That ends with our end of its input, so also if
 * this process is killed.
 */
export class MasterLogin {
  readonly #folder = mkdtempSync(
    join(USABLE_FOLDER.test(tmpdir()) ? tmpdir() : '/tmp', 'cluster-backup-'),
  );
  readonly #socket = join(this.#folder, 's');
  readonly #master: SshConnection;
  #failure: Error | undefined;

  /** @throws if there is no folder for its socket */
  constructor(
    private readonly login: SshLogin,
    private readonly service: SshService,
    private readonly onEnd: () => void,
  ) {
    const args = this.#argumentsWith('ControlMaster=yes', 'ControlPersist=no');
    this.#master = new SshConnection(args, login.env).inBackground().resume();
    this.#master.on('error', (error) => this.close(error)).once('end', () => this.close());
    this.#master.write(service.greeting ?? '');
  }

  /** If the server refuses another session, ssh logs in for this connection. @throws `SshError` */
  async connect(): Promise<SshConnection> {
    // ssh creates the socket when it has logged in.
    const hasLoggedIn = () => {
      if (this.#failure !== undefined) throw this.#failure;
      return existsSync(this.#socket);
    };
    await poll(hasLoggedIn, { seconds: Infinity, maxPauseMs: POLL_MS });
    return new SshConnection(
      this.#argumentsWith('ControlMaster=no'),
      this.login.env,
      this.service.outputStart,
      this.#master,
    ).started();
  }

  close(failure: Error = new SshError('the login has ended.', 'link')): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    this.onEnd();
    this.#master.destroy();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #argumentsWith(...options: string[]): string[] {
    return [
      ...sshOptions(...options),
      '-S',
      this.#socket,
      ...this.login.args,
      ...this.service.command,
    ];
  }
}
