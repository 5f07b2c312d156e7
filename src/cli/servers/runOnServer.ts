import { StringDecoder } from 'node:string_decoder';
import type { Command } from 'commander';
import { ulid } from 'ulid';
import * as z from 'zod';
import { messageOf, rewordError, toErrorInfo } from '../../core/errors';
import { untilCancelled } from '../../core/util/untilCancelled';
import { type Budget, BUDGETS } from '../../servers/budget';
import { badReplyError, parseReply, serverErrors } from '../../servers/errors';
import { readLastContact, recordContact, type Server } from '../../servers/serverList';
import { printableWithColours } from '../../text/escape';
import type { Cli } from '../cli';
import { discardTypedInput, promptLine } from '../terminal/prompt';
import {
  type CommandRequest,
  type CommandResult,
  commandResultSchema,
  type Part,
  partSchema,
} from './commandProtocol';
import { argvForServer, namedVariables, readsInput } from './commandWords';
import { type CommandConnection, emptyServerError, withServerAdvice } from './connections';
import { recoveryStep } from './recoveryAdvice';
import { machineZone } from '../../core/time/timeZone';
import { writeResult } from '../terminal/writeResult';
import { serverOptionReminder } from './ownClusters';
import { warnOfUnconfirmedCancel } from './unconfirmedCancel';

const STREAMS = ['cat', 'diff', 'find', 'history', 'ls', 'sheet', 'export', 'open-database'];
/** With these, a user looks for what a server had. */
const AFTER_LOSS = ['status', 'list', 'restore'];
/** These end with their connection, and are not worth waiting for another. */
const QUERIES = ['status', 'list', 'activities'];

const questionSchema = z.object({ text: z.string().max(65_536), hidden: z.boolean() });

interface RunOptions {
  sharesTable?: boolean;
  budget?: Budget;
  /** Takes the output, in place of the terminal. */
  take?: (part: Part) => Promise<void> | void;
}

export function budgetOf(command: Command): Budget {
  if (QUERIES.includes(command.name())) return BUDGETS.query;
  return STREAMS.includes(command.name()) ? BUDGETS.stream : BUDGETS.work;
}

/** Returns a function that prints a server's output. A file or a pipe gets the exact bytes, and a terminal only text. */
export function printerOf(cli: Cli, server: Server): (part: Part) => Promise<void> {
  const { terminal, out } = cli;
  const remind = serverOptionReminder(cli, server);
  const decoders = { stdout: new StringDecoder(), stderr: new StringDecoder() };
  return async (part) => {
    if (part.type !== 'stdout' && part.type !== 'stderr') throw badReplyError(server.name);
    const { type, bytes } = part;
    out.clearProgress();
    await remind(bytes.toString('latin1'));
    const isShown = terminal.isTerminal[type];
    if (type === 'stdout' && !isShown) return writeResult(terminal, bytes, { mayBeCut: true });
    const data = isShown ? printableWithColours(decoders[type].write(bytes)) : bytes;
    await new Promise((resolve) => terminal[type].write(data, resolve));
  };
}

/**
 * Runs the command line on a server, with this terminal. It resolves only if all output has arrived.
 *
 * @throws `server.*`, and the errors of `take`
 */
export async function runOnServer(
  cli: Cli,
  command: Command,
  connection: CommandConnection,
  {
    sharesTable = false,
    budget = budgetOf(command),
    take = printerOf(cli, connection.server),
  }: RunOptions = {},
): Promise<CommandResult> {
  const { terminal, context } = cli;
  const { server } = connection;
  const folders = await cli.services.folders();
  const contact = await readLastContact(folders, server);
  let queue = Promise.resolve();
  let count = 0;
  const print = async (number: number, given: unknown) => {
    if (number !== count) return;
    const part = parseReply(server.name, partSchema, given);
    count++;
    await (queue = queue.then(() => take(part)));
  };
  let input: AsyncIterator<Uint8Array, undefined> | undefined;
  const request: CommandRequest = {
    argv: argvForServer(cli.argv),
    serverName: server.name,
    timeZone: machineZone(),
    variables: namedVariables(command, terminal.env),
    isTerminal: terminal.isTerminal,
    columns: terminal.columns(),
    hasWidth: terminal.hasWidth === true,
    hasColour: cli.out.colour,
    sharesTable,
    print,
    async prompt(question, signal) {
      const { text, hidden } = parseReply(server.name, questionSchema, question);
      if (!cli.interactive) return undefined;
      await queue;
      cli.out.clearProgress();
      await discardTypedInput(terminal);
      // The user must see who gets a secret.
      return promptLine(terminal, hidden ? `[${server.name}] ${text}` : text, { hidden, signal });
    },
    async read(signal) {
      if (!readsInput(command)) return undefined;
      input ??= terminal.stdin()[Symbol.asyncIterator]() as AsyncIterator<Uint8Array, undefined>;
      return (await untilCancelled(input.next(), signal)).value;
    },
  };
  const workId = QUERIES.includes(command.name()) ? undefined : ulid();
  const onEnd = workId === undefined ? undefined : warnOfUnconfirmedCancel(cli, server.name);
  const reply = await connection
    .call('runCommand', request, {
      signal: context.signal,
      progress: context.progress,
      workId,
      budget,
    })
    .catch((cause: unknown) => {
      throw rewordError(withServerAdvice(cause, server), (error) =>
        error.serverLoss ? { next: recoveryStep({ server, contact, error }) } : {},
      );
    })
    .finally(onEnd);
  const result = parseReply(server.name, commandResultSchema, reply);
  await recordContact(folders, server, result.clusters).catch((error: unknown) =>
    cli.out.warn(`The locations of ${server.name} could not be stored: ${messageOf(error)}`),
  );
  await queue;
  for (const [number, part] of result.rest) await print(number, part);
  const hasLostAll = result.clusters?.length === 0 && Boolean(contact?.clusters.length);
  // The shared table has its own notice.
  if (hasLostAll && !sharesTable && AFTER_LOSS.includes(command.name())) {
    const error = toErrorInfo(emptyServerError(server));
    cli.out.warn(`${error.message} ${recoveryStep({ server, contact, error })}`);
  }
  if (count === result.count) return result;
  throw serverErrors.lost({
    message: `The output is incomplete, because the connection to the server ${server.name} was lost. The command has ended there with exit code ${result.exit}.`,
  });
}
