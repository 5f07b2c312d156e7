import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RunContext, ServerAnswer, TablesByServer } from '../../core/ports';
import type { UnaskedServer } from '../backup/findServers';
import { ScriptOutput } from '../scripts';
import askServer from '../scripts/askServer.sh';
import { ASK_SCRIPTS, NO_ANSWER, parseAnswer } from '../serverAnswer';
import type { ServerBackup } from '../backup/serverBackup';
import { commandOutput, serverCommand, type ServerAccess } from '../serverCommands';

export interface RunningServers {
  servers: readonly { backup: ServerBackup }[];
  unasked: readonly (UnaskedServer & { service?: string })[];
}

/** As `Adapter.askDatabases`. */
export async function askServers(
  saved: TablesByServer,
  running: RunningServers,
  context: RunContext,
): Promise<Record<string, ServerAnswer>> {
  const answers: Record<string, ServerAnswer> = {};
  const asking = Object.entries(saved).map(async ([id, { place }]) => {
    const access = findAccess(id, place, running);
    if (access) answers[id] = await ask(access, context).catch(() => NO_ANSWER);
  });
  await Promise.all(asking);
  return answers;
}

/** A server that has not described itself has no ID. */
function findAccess(id: string, place: string, { servers, unasked }: RunningServers) {
  const described = servers.find(({ backup }) => backup.id === id);
  if (described) return described.backup.found.access;
  return unasked
    .filter(({ places, service }) => places.includes(place) || id.split('/')[1] === service)
    .map(({ getAccess }) => getAccess?.())
    .find((access) => access && posix.basename(id).startsWith(access.type.id));
}

async function ask(access: ServerAccess, context: RunContext): Promise<ServerAnswer> {
  const script = ASK_SCRIPTS[access.type.id];
  if (script === undefined)
    return { state: 'yes', text: 'A program has opened it.', isIndirect: true };
  const { functions, questions } = script;
  const command = serverCommand(access, `${functions}\n${askServer}`, { questions });
  const answer = parseAnswer(new ScriptOutput(await text(commandOutput(access, command, context))));
  const isMainProgram = access.variables['pid'] === 1;
  return isMainProgram ? answer : { ...answer, isIndirect: true };
}
