import type { Environment } from '../../core/util/environment';
import type { UserFolders } from '../../host/environment/userFolders';
import type { ServerLogin } from '../../servers/login';
import {
  addServer as addToList,
  earlierEntryOf,
  readServers,
  removeServer,
  type Server,
  serverAt,
} from '../../servers/serverList';
import { sshHosts } from '../../servers/sshHosts';
import { type InstallingCaller, installOnServer } from './installOnServer';

/** `Connected` is the caller's own view of a server that has responded. */
export interface ServerCaller<Connected> extends InstallingCaller {
  folders: UserFolders;
  env: Environment;
  given?: { address: string | undefined; addsCluster: boolean | undefined };
  /** @param hosts those in the configuration of ssh */
  askAddress(hosts: readonly string[], listed: readonly Server[]): Promise<string>;
  logIn(server: Server): ServerLogin | Promise<ServerLogin>;
  /** Makes the login the caller's connection, which the caller closes. */
  connect(login: ServerLogin): Promise<Connected>;
}

type Added<Connected> = Connected & { server: Server; isNew: boolean; hasInstalled: boolean };

interface AddingCaller<Connected> extends ServerCaller<Connected> {
  showAdded(added: Added<Connected>): void;
  findUnfinished(connected: Connected): Promise<readonly unknown[]>;
  /** Runs `addCluster` with its protection: the editor through the connection, the command line on the server. */
  addCluster(connected: Connected): Promise<unknown>;
}

/** Asks for a host, installs, lists the server, and sets up a cluster on it. All in one login. */
export async function addServer<Connected extends { isEmpty: boolean }>(
  caller: AddingCaller<Connected>,
) {
  const added = await connectToHost(caller);
  caller.showAdded(added);
  const addsCluster = await wantsCluster(caller, added);
  if (addsCluster) await caller.addCluster(added);
  return { ...added, addsCluster };
}

/** Asks for a host, installs and connects. A second address of a listed server leads to that entry. */
export async function connectToHost<Connected>(
  caller: ServerCaller<Connected>,
): Promise<Added<Connected>> {
  const { server, isNew } = await chooseHost(caller);
  const connected = await installAndConnect(caller, server);
  const listed = isNew ? await earlierEntryOf(caller.folders, server) : undefined;
  if (listed === undefined) return { ...connected, server, isNew };
  await removeServer(caller.folders, server);
  caller.dialog.note(
    `${server.address} is the server ${listed.name}, which is already added. To change its address, remove it first.`,
    'important',
  );
  return { ...(await installAndConnect(caller, listed)), server: listed, isNew: false };
}

/** @throws `server.badAddress` */
async function chooseHost(caller: ServerCaller<unknown>) {
  const listed = await readServers(caller.folders);
  const text =
    caller.given?.address ?? (await caller.askAddress(await sshHosts(caller.env), listed));
  const server = listed.find(({ name }) => name === text) ?? serverAt(text, listed);
  return { server, isNew: !listed.includes(server) };
}

/** A server is listed once it has the program, even if the connection then fails. @throws `server.*`, `install.*` */
export async function installAndConnect<Connected>(
  caller: ServerCaller<Connected>,
  server: Server,
) {
  const login = await caller.logIn(server);
  try {
    const hasInstalled = await installOnServer(caller, login);
    await addToList(caller.folders, server);
    return { ...(await caller.connect(login)), hasInstalled };
  } catch (error) {
    login.close();
    throw error;
  }
}

async function wantsCluster<Connected extends { isEmpty: boolean }>(
  caller: AddingCaller<Connected>,
  added: Added<Connected>,
): Promise<boolean> {
  const { dialog, given } = caller;
  const { server, isEmpty, isNew, hasInstalled } = added;
  if (dialog.canAsk && isEmpty) return true;
  if (given?.addsCluster !== undefined) return given.addsCluster;
  if (!dialog.canAsk || isNew || hasInstalled) return false;
  if ((await caller.findUnfinished(added)).length > 0) return true;
  return dialog.confirm({
    id: 'anotherCluster',
    prompt: `${server.name} is already added. Add another cluster?`,
    inline: 'Add another cluster?',
    accept: 'Add Cluster',
    proposed: 'no',
  });
}
