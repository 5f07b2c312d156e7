import { hasCode, isClusterBackupError, messageOf, rewordError } from '../../core/errors';
import type { UserFolders } from '../../host/environment/userFolders';
import { serverErrors, updateCommand } from '../../servers/errors';
import type { LoginOptions } from '../../servers/login';
import { ServerConnection } from '../../servers/serverConnection';
import type { Server } from '../../servers/serverList';
import { userAtHost } from '../../host/state/activityOwnerLabel';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import type { CommandOperations } from './commandProtocol';

export type CommandConnection = ServerConnection<CommandOperations>;

/** A script must end, even if its server stays away. */
const RECONNECT_MS = 5 * 60_000;

export function loginOptions({ terminal, interactive }: Cli): LoginOptions {
  return { env: terminal.env, mayPrompt: interactive };
}

/** The connections of one command: at most one to each server. */
export class Connections {
  readonly #open = new Map<string, CommandConnection>();
  /** The servers whose ssh could have asked the user, had they been alone. */
  readonly #unasked = new Set<string>();

  constructor(
    private readonly cli: Cli,
    readonly folders: UserFolders,
  ) {}

  /** @param isAlone only then may ssh ask, because several logins would share the keyboard */
  to(server: Server, isAlone = true, timeoutSeconds?: number): CommandConnection {
    const { cli, folders } = this;
    if (!isAlone && cli.interactive) this.#unasked.add(server.name);
    const connection =
      this.#open.get(server.name) ??
      new ServerConnection<CommandOperations>(server, {
        ...loginOptions(cli),
        ...(!isAlone && { mayPrompt: false }),
        timeoutSeconds,
        by: `${userAtHost()} (command line)`,
        log: cli.context.log,
        folders,
        reconnectMs: RECONNECT_MS,
      });
    this.#open.set(server.name, connection);
    return connection;
  }

  /** As `withServerAdvice`. A server that may only want its password is not taken for lost. */
  withAdvice(error: unknown, server: Server): unknown {
    if (!this.#unasked.has(server.name) || !hasCode(error, 'server.denied'))
      return withServerAdvice(error, server);
    return serverErrors.denied({
      message: messageOf(error),
      next: `ssh asks for a password only if a command is for one server. Run it again with "--server ${server.name}".`,
      cause: error,
    });
  }

  /** Runs work that the servers finish alone if the terminal is closed. */
  async during(work: () => Promise<void>): Promise<void> {
    const undo = this.cli.services.onHangUp(() => this.close(), { alsoIfClosed: true });
    await work().finally(undo);
  }

  close(): void {
    for (const connection of this.#open.values()) connection.dispose();
  }
}

/** @throws `cli.unknownServer` */
export function requireServer(servers: readonly Server[], text: string): Server {
  const server = servers.find(({ name, address }) => text === name || text === address);
  if (server !== undefined) return server;
  const names = listText(servers.map(({ name }) => name));
  throw cliErrors.unknownServer({
    message: `There is no server "${text}" in your list${servers.length > 0 ? `, which has ${names}` : ''}.`,
  });
}

/** Names the command for the next step of a connection's error, unless its cause has a step of its own. */
export function withServerAdvice(error: unknown, { name }: Server): unknown {
  const update = `To update the server, run ${updateCommand(name)}.`;
  const steps = new Map([
    ['server.notInstalled', `To install it, run ${updateCommand(name)}.`],
    ['server.outdated', update],
    [
      'server.goesOn',
      `To see the result later, or to cancel the work, run "cluster-backup --server ${name} manage activities".`,
    ],
  ]);
  if (!isClusterBackupError(error) || !error.hasDefaultNext) return error;
  const next = steps.get(error.code);
  return next === undefined ? error : rewordError(error, () => ({ next }));
}

export const emptyServerError = ({ name }: Server): Error =>
  cliErrors.noConfiguration({
    message: `The server ${name} reports no cluster.`,
    next: `If it had clusters, put its configuration file back. To add one, run ${updateCommand(name)}.`,
    serverLoss: 'empty',
  });
