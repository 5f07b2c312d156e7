import { PassThrough, Readable } from 'node:stream';
import type { DatabaseUser, RunContext, TerminalSize } from '../../core/ports';
import { untilCancelled } from '../../core/util/untilCancelled';
import { bytesText, truncatedListText } from '../../text/figures';
import { largestDatabase } from '../dumpContents';
import { databaseErrors } from '../errors';
import type { DumpContents } from '../record';
import { dumpOf, withScratch, type Scratch } from './scratchServer';
import type { DatabaseSite } from './site';

const MAX_INPUT_BYTES = 64e6;
/** The exit code of a program that Ctrl+C has ended. */
const INTERRUPTED = 130;

interface Client {
  command: string[];
  user: string;
}

export function noDatabaseError() {
  return databaseErrors.notFound({
    message: 'This backup has no complete dump of a database.',
    next: 'Select another backup. If none has one, make a backup while the database runs, and without "databases": false.',
  });
}

/** Loads a dump into a temporary server, and runs the vendor's client until it ends. */
export async function openDatabase(
  site: DatabaseSite,
  recorded: Readonly<Record<string, DumpContents>>,
  user: DatabaseUser,
  context: RunContext,
): Promise<void> {
  const { saved, contents } = selectDump(site, recorded, user);
  await withScratch(site, saved, 'dump', context, async (scratch) => {
    const server = await scratch.server();
    // A dump with one bad statement still has the table that the user looks for.
    const ignored = await server.load(dumpOf(saved, context), true);
    if (ignored !== '')
      context.log.warn(`${saved.name} may lack objects or rows: ${ignored.slice(-600)}`);
    const command = server.clientCommand(user.database ?? largestDatabase(contents));
    const client = { command, user: server.user };
    const { code } = await (user.size === undefined
      ? runFilter(client, scratch, user)
      : runInTerminal(client, scratch, user, user.size));
    if (code === 0 || code === INTERRUPTED) return;
    throw databaseErrors.failed({
      message: `The client of ${server.type.title} has ended with the exit code ${code}.`,
      next: 'Fix the cause in its output, and try again.',
    });
  });
}

function selectDump(
  { databases }: DatabaseSite,
  recorded: Readonly<Record<string, DumpContents>>,
  { dump, database }: DatabaseUser,
) {
  const all = databases.flatMap((saved) => {
    const contents = recorded[saved.id];
    return contents === undefined ? [] : { saved, contents };
  });
  if (all.length === 0) throw noDatabaseError();
  const named = all.filter(
    ({ saved }) =>
      dump === undefined || [saved.id, saved.name].includes(dump) || saved.isCalled?.(dump),
  );
  const [found, other] = named;
  if (found === undefined || other !== undefined) {
    const ids = (found ? named : all).map(({ saved }) => saved.id);
    throw databaseErrors.notFound({
      message: found ? 'This backup has several dumps.' : `This backup has no dump "${dump}".`,
      next: `Name one of these: ${truncatedListText(ids, 20)}.`,
    });
  }
  const names = found.contents.databases;
  if (database === undefined || names.length === 0 || names.includes(database)) return found;
  throw databaseErrors.notFound({
    message: `${found.saved.id} has no database "${database}".`,
    next: `Name one of these: ${truncatedListText(names, 20)}.`,
  });
}

/** Not every cluster can close a command's input, so the client gets a known number of bytes. */
async function runFilter(client: Client, { container, signal }: Scratch, user: DatabaseUser) {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for (let next; (next = await untilCancelled(user.read(), signal)) !== undefined;) {
    if ('columns' in next) continue;
    chunks.push(next);
    if ((bytes += next.length) <= MAX_INPUT_BYTES) continue;
    throw databaseErrors.failed({
      message: `The input has more than ${bytesText(MAX_INPUT_BYTES)}.`,
      next: 'Send only statements. All changes are deleted with the temporary database.',
    });
  }
  let writing = Promise.resolve();
  const running = await container.shellOf(client.user)({
    command: ['sh', '-c', `head -c ${bytes} | "$@"`, 'sh', ...client.command],
    input: Readable.from(chunks, { objectMode: false }),
    onErrorOutput(chunk) {
      writing = user.write(Buffer.from(chunk), 'errors').catch(() => undefined);
    },
    signal,
  });
  for await (const chunk of running.output as AsyncIterable<Buffer>)
    await untilCancelled(user.write(chunk, 'output'), signal);
  await writing;
  return running.end();
}

async function runInTerminal(
  client: Client,
  { container, signal }: Scratch,
  user: DatabaseUser,
  size: TerminalSize,
) {
  const input = new PassThrough().on('error', () => undefined);
  const closed = new AbortController();
  const until = AbortSignal.any([signal, closed.signal]);
  // The caller prepares its terminal at the first read, which must come before any output.
  let reading = user.read();
  reading.catch(() => undefined);
  const running = await container.terminal({ ...client, size, input, signal: until });
  const passInput = async () => {
    for (let next; (next = await reading) !== undefined && !until.aborted; reading = user.read()) {
      if (!('columns' in next)) input.write(next);
      // The client may have just ended.
      else await running.resize(next).catch(() => undefined);
    }
  };
  const close = () => closed.abort();
  passInput().then(close, close);
  try {
    for await (const chunk of running.output)
      await untilCancelled(user.write(chunk, 'output'), until);
    return await running.end();
  } catch (error) {
    if (signal.aborted || !closed.signal.aborted) throw error;
    return { code: 0 };
  } finally {
    close();
  }
}
