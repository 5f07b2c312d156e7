/* A load can stop a replica without its primary noticing. So the other running servers are asked too. */
import { text } from 'node:stream/consumers';
import { hasCode } from '../../core/errors';
import type { ServerAnswer, TablesByServer } from '../../core/ports';
import { ScriptOutput } from '../scripts';
import askLoggedIn from '../scripts/askLoggedIn.sh';
import { ASK_SCRIPTS, NO_ANSWER, parseAnswer, replicationOf } from '../serverAnswer';
import type { LiveTarget } from './targets';

/** Returns undefined if the server does not answer. */
async function ask({ connection }: LiveTarget): Promise<ScriptOutput | undefined> {
  const { functions = '', questions } = ASK_SCRIPTS[connection.type] ?? {};
  try {
    return new ScriptOutput(
      await text(connection.run(`${functions}\n${askLoggedIn}`, { questions })),
    );
  } catch (error) {
    if (!hasCode(error, 'database.failed')) throw error;
    return undefined;
  }
}

async function withReplication(targets: readonly LiveTarget[]) {
  const asking = targets.map(async (target) => {
    const said = await ask(target);
    return { target, replication: (said && replicationOf(said)) ?? {} };
  });
  return Promise.all(asking);
}

/** As `ItemisedAdapter.findFollowers`. */
export async function findFollowers(
  loaded: readonly LiveTarget[],
  running: readonly LiveTarget[],
): Promise<TablesByServer> {
  const primaries = (await withReplication([...new Set(loaded)])).filter(
    ({ replication }) => Boolean(replication.replicas) || Boolean(replication.subscribers),
  );
  const types = primaries
    .filter(({ replication }) => replication.replicas)
    .map(({ target }) => target.connection.type);
  const others = running.filter(
    (server) => types.includes(server.connection.type) && !loaded.includes(server),
  );
  const replicas = (await withReplication(others)).filter(({ replication }) => replication.follows);
  return Object.fromEntries(
    [...primaries, ...replicas].map(({ target: { id, place }, replication }) => [
      id,
      { place, tables: [], replication },
    ]),
  );
}

/** As `Adapter.askDatabases`. */
export async function askRunning(
  wanted: TablesByServer,
  running: readonly LiveTarget[],
): Promise<Record<string, ServerAnswer>> {
  const asking = running
    .filter(({ id }) => id in wanted)
    .map(async (target): Promise<[string, ServerAnswer]> => {
      const said = await ask(target);
      return [target.id, said ? parseAnswer(said) : NO_ANSWER];
    });
  return Object.fromEntries(await Promise.all(asking));
}
