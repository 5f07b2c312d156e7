import type { Command } from 'commander';
import * as z from 'zod';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Cell } from '../../core/model/sheet';
import { tryParse } from '../../core/util/catchErrors';
import { scanJson } from '../../core/util/scanJson';
import { untilCancelled } from '../../core/util/untilCancelled';
import { type Budget, BUDGETS, MAX_MESSAGE_VALUES } from '../../servers/budget';
import { badReplyError, parseReply, serverErrors } from '../../servers/errors';
import { type LastContact, readLastContact, type Server } from '../../servers/serverList';
import type { Cli } from '../cli';
import { EXIT, exitCodeOf, cliErrors } from '../cliErrors';
import { clustersTable } from '../doctor/clusterReport';
import type { CommandResult, Part } from './commandProtocol';
import { type Connections, emptyServerError } from './connections';
import { type FailedServer, recoveryStep } from './recoveryAdvice';
import { budgetOf, printerOf, runOnServer } from './runOnServer';
import { unknownClusters, unknownServerNotice } from './unknownServer';

interface Machines {
  servers: readonly Server[];
  runHere?: ((cli: Cli) => Promise<void>) | undefined;
  /** False for the `status` of one server or cluster, which needs no shared table. */
  isAll: boolean;
}

interface Answer extends Pick<CommandResult, 'recovered'>, Pick<FailedServer, 'others'> {
  server: Server;
  exit: number;
  parts: Part[];
  rows?: Cell[][] | undefined;
  document?: Record<string, unknown> | undefined;
  /** Why the server's state is not known. */
  error?: ErrorInfo;
  contact?: LastContact | undefined;
}

const MAX_CELL_LENGTH = 1000;
const cellText = z
  .string()
  .overwrite((text) =>
    text.length > MAX_CELL_LENGTH ? `${text.slice(0, MAX_CELL_LENGTH)}…` : text,
  );
const cellSchema = z.union([
  cellText,
  z.object({ text: cellText, short: cellText.exactOptional() }),
]);
const rowsSchema = z.array(z.array(cellSchema).length(6)).max(10_000).optional();
const objectsSchema = z.array(z.looseObject({}));

/** `status` asks clusters, platforms and locations in turn, and each may use up the timeout. */
const statusSeconds = (timeout: number) => 60 + 3 * timeout;

const isStatusTable = (command: Command) =>
  command.name() === 'status' && command.getOptionValue('deep') !== true;

/** Runs `status`, `list` or `backup --all` on several machines at once, and prints one result. */
export async function runOnMachines(
  cli: Cli,
  command: Command,
  connections: Connections,
  machines: Machines,
): Promise<void> {
  const { out } = cli;
  const { servers, runHere, isAll } = machines;
  const seen = new Map<string, Server>();
  const replies = servers.map((server) =>
    askServer(cli, command, connections, server, machines, seen),
  );
  const asked = replies.map(async (reply): Promise<Answer> => {
    const answer = await reply;
    const { error, contact } = answer;
    if (error === undefined || !isStatusTable(command)) return answer;
    const failed = { ...answer, error, contact, others: isAll ? await Promise.all(replies) : [] };
    return { ...failed, ...unknownClusters(cli, failed, command.args[0]) };
  });
  const shareRows = async (own: Cell[][]) => {
    const answers = await Promise.all(asked);
    throwIfCancelled(cli.context.signal);
    const rows = [
      ...own.map((cells) => cells.toSpliced(1, 0, '-')),
      ...answers.flatMap(({ server, rows = [] }) =>
        rows.map((cells) => cells.toSpliced(1, 0, server.name)),
      ),
    ];
    out.sheet({ tables: [clustersTable(rows, { hasServers: true })] });
  };
  let document: Record<string, unknown> = {};
  if (runHere !== undefined) {
    const collect = { document: { value: (own: typeof document) => (document = own) } };
    const terminal = { ...cli.terminal, shareRows };
    await runHere({ ...cli, terminal, out: Object.create(out, collect) as Cli['out'] }).catch(
      (error: unknown) => {
        out.error(toErrorInfo(error));
        cli.outcome.exit = exitCodeOf(error);
      },
    );
  } else if (isAll && isStatusTable(command)) await shareRows([]);

  // In the order of their arrival, so that a slow server delays no other.
  let printing = Promise.resolve();
  const answers = await Promise.all(
    asked.map(async (pending) => {
      const answer = await pending;
      await (printing = printing.then(() => printAnswer(cli, command, answer)));
      return answer;
    }),
  );
  out.document(joinDocuments(document, answers));
  throwIfCancelled(cli.context.signal);
  const codes = [cli.outcome.exit, ...answers.map(({ exit }) => exit)].filter(Boolean);
  cli.outcome.exit = codes.find((code) => code !== EXIT.incomplete) ?? codes[0] ?? EXIT.done;
}

/** @param seen the servers that have responded, by their instances */
async function askServer(
  cli: Cli,
  command: Command,
  connections: Connections,
  server: Server,
  { servers, runHere, isAll }: Machines,
  seen: Map<string, Server>,
): Promise<Answer> {
  const isAlone = servers.length === 1 && runHere === undefined;
  const { timeout } = command.opts<{ timeout?: number }>();
  const connection = connections.to(server, isAlone, timeout);
  const contact = await readLastContact(connections.folders, server);
  const parts: Part[] = [];
  const json: Buffer[] = [];
  const take = (part: Part) => {
    if (part.type !== 'stdout' && part.type !== 'stderr') throw badReplyError(server.name);
    if (cli.out.options.json && part.type === 'stdout') json.push(part.bytes);
    else parts.push(part);
  };
  // The output is printed later, so a question would lack what it is about.
  const isTerminal = { ...cli.terminal.isTerminal, stdin: false };
  const progress = runHere === undefined ? cli.context.progress : () => undefined;
  const unattended = {
    ...cli,
    interactive: false,
    terminal: { ...cli.terminal, isTerminal },
    context: { ...cli.context, progress },
  };
  try {
    const { instance = '' } = await untilCancelled(connection.connect(), cli.context.signal);
    const same = seen.get(instance);
    if (same !== undefined) {
      const remove = `cluster-backup manage servers --remove ${server.name}`;
      cli.out.warn(
        `${server.name} is the server ${same.name}, under another address. Run "${remove}".`,
      );
      return { server, exit: EXIT.done, parts };
    }
    if (instance !== '') seen.set(instance, server);
    const sharesTable = isAll && isStatusTable(command);
    const options = { take, sharesTable, budget: sharedBudget(command, server, timeout) };
    const result = await runOnServer(unattended, command, connection, options);
    const { exit, report, clusters, recovered } = result;
    const rows = parseReply(server.name, rowsSchema, report);
    // A server that was installed again must not hide the clusters that it had.
    if (sharesTable && !rows?.length) {
      if (clusters?.length !== 0)
        throw cliErrors.noConfiguration({
          message: `The server ${server.name} reports no cluster.`,
          next: 'Check its configuration.',
        });
      // The server's own output says the same.
      parts.length = 0;
      throw emptyServerError(server);
    }
    const document = json.length === 0 ? undefined : parseDocument(server, json);
    return { server, exit, parts, rows, document, recovered };
  } catch (cause) {
    connection.dispose();
    const { detail: _, ...error } = toErrorInfo(connections.withAdvice(cause, server));
    const exit = command.name() === 'backup' ? EXIT.failed : EXIT.incomplete;
    return { server, exit, parts, error, contact };
  }
}

/** Alone, a server's output is not kept in memory, and no other machine waits for it. */
const askAloneStep = ({ name }: Server) =>
  `For higher limits, ask only this server: add --server ${name}.`;

function sharedBudget(command: Command, server: Server, timeout = 0): Budget {
  const { overview } = BUDGETS;
  if (isStatusTable(command))
    return {
      ...overview,
      seconds: statusSeconds(timeout),
      forMoreTime: 'Check the load of the server, or wait longer with --timeout SECONDS.',
    };
  const budget = command.name() === 'list' ? overview : budgetOf(command);
  const step = askAloneStep(server);
  return {
    ...budget,
    bytes: overview.bytes,
    forMoreData: step,
    ...(budget === overview && { forMoreTime: step }),
  };
}

function parseDocument(server: Server, chunks: readonly Buffer[]) {
  const text = Buffer.concat(chunks).toString();
  if (scanJson(text).values > MAX_MESSAGE_VALUES)
    throw serverErrors.overLimit({
      message: `The result of the server ${server.name} has too many values.`,
      next: askAloneStep(server),
    });
  const parsed = tryParse((): unknown => JSON.parse(text));
  return parseReply(server.name, z.looseObject({}), parsed);
}

async function printAnswer(cli: Cli, command: Command, answer: Answer): Promise<void> {
  const { out } = cli;
  const { server, parts, error, contact } = answer;
  if (parts.length > 0 && !out.options.quiet) out.text(`\nOn the server ${server.name}:\n`);
  const print = printerOf(cli, server);
  for (const part of parts) await print(part);
  if (error === undefined || error.category === 'cancelled') return;
  if (command.name() !== 'status')
    out.error({ ...error, next: recoveryStep({ server, contact, error }) });
  else {
    const notice = unknownServerNotice(cli, { ...answer, contact, error });
    out.text(`\n${out.sheetText({ notices: [notice] })}`);
  }
}

/** Adds the entries of each server's lists to those of this machine. */
function joinDocuments(own: Record<string, unknown>, answers: readonly Answer[]) {
  const members = new Map(Object.entries(own));
  for (const { server, document = {} } of answers) {
    for (const [key, value] of Object.entries(document)) {
      const before = members.get(key);
      const added = objectsSchema
        .safeParse(value)
        .data?.map((one) => ({ ...one, server: server.name }));
      members.set(key, added ? [before ?? [], added].flat() : (before ?? value));
    }
  }
  const servers = answers.map(({ server, exit, error, contact }) => ({
    ...server,
    exitCode: exit,
    error,
    notKnownSince: contact?.at,
  }));
  return { ...Object.fromEntries(members), servers };
}
