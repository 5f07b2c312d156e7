import { once } from 'node:events';
import { ConnectionPool } from '../../shared/http/connectionPool';
import type { HttpSettings } from '../../shared/http/settings';
import { portOf } from './host';
import { SshConnection, sshArguments } from './sshConnection';
import { loginFor, needsOwnLogin, type SshCommand } from './sshLogin';
import type { EngineTarget, Environment } from './target';

/** Reading a swarm takes eight parallel requests, and each new ssh connection starts a program on both machines. */
const MAX_UNUSED_SSH_CONNECTIONS = 8;

/** Creates the pool of connections to an engine, over a socket, TCP or ssh. No proxy is used. */
export function createEnginePool(target: EngineTarget, env: Environment): ConnectionPool {
  const { host, tls, timeouts, where } = target;
  // An engine ignores the host name in a request, but a proxy in front of its TCP port may not.
  const settings = { origin: 'http://docker', pathPrefix: '', headers: {}, timeouts, where };
  switch (host.kind) {
    case 'socket':
      return new ConnectionPool({ ...settings, socketPath: host.path });
    case 'ssh':
      return new SshPool(settings, { args: sshArguments(host, timeouts.connect), env });
    case 'tcp': {
      const address = `${host.host}:${portOf(host, tls !== undefined)}`;
      return tls === undefined
        ? new ConnectionPool({ ...settings, origin: `http://${address}` })
        : new ConnectionPool({ ...settings, origin: `https://${address}`, tls });
    }
  }
}

class SshPool extends ConnectionPool {
  override maxFreeSockets = MAX_UNUSED_SSH_CONNECTIONS;
  readonly #loginTimeout: number;
  #closed = new AbortController();
  #needsOwnLogin: Promise<boolean> | undefined;

  constructor(
    settings: HttpSettings,
    private readonly command: SshCommand,
  ) {
    super(settings);
    this.#loginTimeout = settings.timeouts.connect + settings.timeouts.headers;
  }

  /** ssh enforces the connect timeout itself, and buffers input until it is connected. */
  override async open(): Promise<SshConnection> {
    const { command } = this;
    const { signal } = this.#closed;
    const isShared = await (this.#needsOwnLogin ??= needsOwnLogin(command));
    signal.throwIfAborted();
    const login = isShared ? loginFor(command) : undefined;
    const connection =
      (await login?.connect(this.#loginTimeout, signal)) ??
      new SshConnection(command.args, command.env);
    await once(connection, 'spawn');
    return connection;
  }

  override destroy(): void {
    this.#closed.abort(new Error('the client was closed'));
    this.#closed = new AbortController();
    super.destroy();
  }
}
