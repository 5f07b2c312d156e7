import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { isRemote } from '../../core/copies/copyAddress';
import { coreErrors, hasCode } from '../../core/errors';
import { readServerList, type Server } from '../../servers/serverList';
import type { Cli, GlobalOptions } from '../cli';
import { cliErrors } from '../cliErrors';
import { fullName } from '../commandNames';
import { isFileInCurrentFolder } from '../lookup/source';
import { runOnMachines } from './allMachines';
import { namingWords, pathWords } from './commandWords';
import { Connections, requireServer } from './connections';
import { findServer, optionsFor } from './findServer';
import { runOnServer } from './runOnServer';
import { hasOwnClusters } from './ownClusters';

type RunHere = (cli: Cli) => Promise<void>;

/** Without --server, these are about this machine. */
const OWN_COMMANDS = /^(init|agent|complete|manage (servers|completion))\b/;

/** Runs a command on the machine that it is about: this one, a server, or all. */
export async function routeCommand(cli: Cli, command: Command, runHere: RunHere): Promise<void> {
  const { server, config } = command.optsWithGlobals<GlobalOptions>();
  const connections = new Connections(cli, await cli.services.folders());
  try {
    if (server !== undefined) await runOnNamedServer(cli, command, server, connections);
    else if (await staysHere(cli, command, config)) await runHere(cli);
    else if (namingWords(command).length > 0) await routeByName(cli, command, connections, runHere);
    else await routeWithoutName(cli, command, connections, runHere);
  } finally {
    connections.close();
  }
}

/** A script that names its configuration means only that file's clusters. So may a user whose file can't be read. */
async function staysHere(cli: Cli, command: Command, config: string | undefined) {
  if (OWN_COMMANDS.test(fullName(command))) return true;
  const hasName = namingWords(command).length > 0;
  if (config !== undefined) return !hasName || existsSync(await cli.configurationFile());
  if (!hasName && pathWords(command).length > 0) return true;
  if (command.name() === 'list' && command.getOptionValue('copies') !== undefined) return true;
  return cli.configuration().then(
    () => false,
    (error: unknown) => !hasCode(error, 'cli.noConfiguration'),
  );
}

async function runOnNamedServer(
  cli: Cli,
  command: Command,
  text: string,
  connections: Connections,
) {
  const name = fullName(command);
  if (OWN_COMMANDS.test(name) && !['init', 'agent start'].includes(name)) {
    throw cliErrors.usage({
      message: `"${name}" can't be used with --server.`,
      next: `Remove --server. To start a server's schedules, run "cluster-backup --server ${text} agent start".`,
    });
  }
  assertPathsOfServer(command, text, (path) => path.startsWith('/'));
  if (name === 'init')
    return (await import('./initServer')).initServer(cli, command, text, connections);
  const { servers, problem } = await readServerList(connections.folders);
  if (problem && !servers.some((server) => server.name === text)) throw problem.error;
  await runThere(cli, command, requireServer(servers, text), connections);
}

async function routeByName(cli: Cli, command: Command, connections: Connections, runHere: RunHere) {
  const words = namingWords(command);
  const [word = ''] = words;
  const { servers, problem } = await readServerList(connections.folders);
  if (problem !== undefined) {
    // No server is chosen, because the one that can't be read may have a cluster of the same name.
    if (!(await hasOwnClusters(cli)) && !(await isFileInCurrentFolder(cli, word)))
      throw problem.error;
    cli.out.warn(
      `${problem.error.message} This is only about this machine. For a server, add --server NAME.`,
    );
    return runHere(cli);
  }
  if (servers.length === 0) return runHere(cli);
  const server = await findServer(cli, words, servers, connections);
  if (server !== undefined) {
    assertPathsOfServer(command, server.name, () => false);
    return runThere(cli, command, server, connections);
  }
  if ((await hasOwnClusters(cli)) || (await isFileInCurrentFolder(cli, word))) return runHere(cli);
  throw coreErrors.unknownCluster({
    message: `No cluster or backup "${word}" was found on this machine or on your servers.`,
    next: 'To see the clusters, run "cluster-backup status". To see the backups, run "cluster-backup list".',
  });
}

async function routeWithoutName(
  cli: Cli,
  command: Command,
  connections: Connections,
  runHere: RunHere,
) {
  const { servers, problem } = await readServerList(connections.folders);
  const [first, second] = servers;
  if (first === undefined && problem === undefined) return runHere(cli);
  const hasOwn = await hasOwnClusters(cli);
  const isForAll = command.getOptionValue('all') === true;
  const name = fullName(command);
  // Scripts pass the IDs of `list --quiet` to other commands.
  const listsAll = name === 'list' && !(hasOwn && cli.out.options.quiet);
  if (name === 'status' || listsAll || (name === 'backup' && isForAll)) {
    const machines = { servers, runHere: hasOwn ? runHere : undefined, isAll: true };
    if (hasOwn || first !== undefined)
      await connections.during(() => runOnMachines(cli, command, connections, machines));
    if (problem !== undefined) throw problem.error;
    return;
  }
  if (hasOwn) {
    cli.out.note(`This is only about this machine. For a server, add ${optionsFor(servers)}.`);
    return runHere(cli);
  }
  if (problem !== undefined) throw problem.error;
  if (first !== undefined && second === undefined)
    return runThere(cli, command, first, connections);
  throw cliErrors.ambiguousServer({
    message: 'No cluster was named, and you have several servers.',
    next: `Add ${optionsFor(servers)}.`,
  });
}

function runThere(cli: Cli, command: Command, server: Server, connections: Connections) {
  return connections.during(async () => {
    const name = fullName(command);
    const { only, deep } = command.opts<{ only?: unknown; deep?: boolean }>();
    if (name === 'status' && !deep)
      return runOnMachines(cli, command, connections, { servers: [server], isAll: false });
    cli.out.note(`On the server ${server.name}:`);
    const connection = connections.to(server);
    if (name === 'export' && (only !== undefined || command.args.at(-1) !== '-'))
      return (await import('./download')).download(cli, command, connection);
    cli.outcome.exit = (await runOnServer(cli, command, connection)).exit;
  });
}

/** @throws `cli.usage` for a path that the user may have meant for this machine */
function assertPathsOfServer(command: Command, name: string, isClear: (path: string) => boolean) {
  const path = pathWords(command).find((word) => !isRemote(word) && !isClear(word));
  if (path === undefined) return;
  throw cliErrors.usage({
    message: `This command runs on a server, which can't use ${path === '-' ? 'a backup from standard input' : `${path} of this machine`}.`,
    next: `For a file or folder on the server, write its absolute path, and use --server ${name}.`,
  });
}
