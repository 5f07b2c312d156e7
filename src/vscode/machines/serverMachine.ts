import * as vscode from 'vscode';
import type { Log } from '../../core/ports';
import type { UserFolders } from '../../host/environment/userFolders';
import { ServerConnection } from '../../servers/serverConnection';
import type { ServerOperations } from '../../servers/serverOperations';
import { userAtHost } from '../../host/state/activityOwnerLabel';
import type { Connection } from '../../servers/workers/caller';
import type { Server } from '../../servers/serverList';
import { withLogPrefix } from '../logPrefix';
import { ServerSecrets } from '../secrets/serverSecrets';
import type { Ui } from '../ui/ui';
import type { Machine } from './machine';
import { checkedReply } from './replySchemas';
import { ServerMemory } from './serverMemory';

/** A server of the user. It logs in when it is first used, and never prompts for that. */
export class ServerMachine implements Machine {
  readonly server: string;
  readonly secrets: ServerSecrets;
  readonly connection: ServerConnection;
  readonly memory: ServerMemory;
  readonly #storedSecret = new vscode.EventEmitter<void>();
  readonly onDidStoreSecret = this.#storedSecret.event;

  constructor(
    readonly listed: Server,
    folders: UserFolders,
    log: Log,
    ui: () => Ui,
  ) {
    this.server = listed.name;

    this.connection = new ServerConnection(listed, {
      env: process.env,
      by: `${userAtHost()} (editor)`,
      log: withLogPrefix(log, listed.name),
      folders,
    });
    this.secrets = new ServerSecrets(listed.name, ui, this, () => this.#storedSecret.fire());
    this.memory = new ServerMemory(folders, listed, log);
  }

  readonly call = (async (
    ...[method, params, options]: Parameters<Connection<ServerOperations>['call']>
  ) =>
    checkedReply(
      this.server,
      method,
      await this.connection.call(method, params, options),
    )) as Connection['call'] & Connection<ServerOperations>['call'];

  async configFiles(): Promise<[string]> {
    return [(await this.connection.connect()).configFile];
  }

  dispose(): void {
    this.connection.dispose();
    this.memory.dispose();
    this.#storedSecret.dispose();
  }
}
