import * as z from 'zod';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { BUDGETS } from '../../servers/budget';
import { readLastContact, type Server } from '../../servers/serverList';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { isClusterName } from '../lookup/backupArguments';
import { isFileInCurrentFolder } from '../lookup/source';
import { clusterOfWord } from './clusterOfWord';
import type { Connections } from './connections';
import { recoveryStep } from './recoveryAdvice';

const namesOf = (servers: readonly Server[]) => listText(servers.map(({ name }) => name));
export const optionsFor = (servers: readonly Server[]): string =>
  servers.map(({ name }) => `--server ${name}`).join(' or ');

/**
 * Returns the server that has the named clusters or backups. This machine comes first, and then needs no server.
 *
 * @throws `cli.ambiguousServer`
 */
export async function findServer(
  cli: Cli,
  words: readonly string[],
  servers: readonly Server[],
  connections: Connections,
): Promise<Server | undefined> {
  const contacts = await Promise.all(
    servers.map((server) => readLastContact(connections.folders, server)),
  );
  const lastHad = (cluster: string) =>
    servers.filter((_, at) => contacts[at]?.clusters.some(({ name }) => name === cluster));
  for (const word of words) {
    const known = lastHad(word);
    if (await isClusterName(cli, word)) {
      if (known.length > 0)
        cli.out.note(
          `Using "${word}" of this machine. For ${namesOf(known)}, add ${optionsFor(known)}.`,
        );
      return undefined;
    }
    if (known.length > 0) return onlyServer(word, known);
  }
  const [word = ''] = words;
  if ((await isFileInCurrentFolder(cli, word)) || (await clusterOfWord(cli, word)) !== undefined)
    return undefined;

  const { signal } = cli.context;
  const ask = async (server: Server) => {
    try {
      const connection = connections.to(server, servers.length === 1);
      const reply = await connection.call(
        'clusterOfWord',
        { word },
        { signal, budget: BUDGETS.overview },
      );
      return { server, cluster: z.string().safeParse(reply).data };
    } catch (error) {
      return { server, error: toErrorInfo(connections.withAdvice(error, server)) };
    }
  };
  const asked = servers.map((server) => ({ server, answer: ask(server) }));
  const answersOf = (wanted: readonly Server[]) =>
    Promise.all(asked.filter(({ server }) => wanted.includes(server)).map(({ answer }) => answer));
  const first = await new Promise<Awaited<ReturnType<typeof ask>> | undefined>((resolve) => {
    for (const { answer } of asked) void answer.then((one) => one.cluster && resolve(one));
    void answersOf(servers).then(() => resolve(undefined));
  });
  // Only servers with the same cluster can share a backup, as after a recovery. So no other one is waited for.
  const rivals = first?.cluster &&
    first.cluster !== word && [first.server, ...lastHad(first.cluster)];
  const answers = await answersOf(rivals || servers);
  throwIfCancelled(signal);
  const candidates = answers.flatMap(({ server, cluster, error }) =>
    cluster || (rivals && error) ? server : [],
  );
  if (candidates.length > 0) return onlyServer(word, candidates);
  for (const { server, error } of answers) {
    if (error === undefined) continue;
    const contact = contacts[servers.indexOf(server)];
    cli.out.alert(`Not searched: ${error.message} ${recoveryStep({ server, contact, error })}`);
  }
  return undefined;
}

function onlyServer(word: string, servers: readonly Server[]): Server | undefined {
  if (servers.length === 1) return servers[0];
  throw cliErrors.ambiguousServer({
    message: `"${word}" can be on ${namesOf(servers)}.`,
    next: `Add ${optionsFor(servers)}. To remove a lost server, use "cluster-backup manage servers".`,
  });
}
