import { hasCode, messageOf, rewordError } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { listText } from '../../text/figures';
import { databaseErrors } from '../errors';
import { assertInputArrives } from './countedInput';
import { dumpInsteadHint } from './dumpInstead';
import { ignoredErrorsProblem, LENIENT_HINT } from './loadLine';
import { isLog, type Server } from '../record';
import type { DumpStream } from '../serverConnection';
import { hasUnloggedRows, KEEP_UNLOGGED_ROWS } from '../unloggedRows';
import { TemporaryServer, type TemporaryContainer } from './temporaryServer';

/** Where a container needs a temporary volume to restore single databases. */
export const SCRATCH_MOUNT = '/cluster-backup-scratch';

export interface DatabaseRestore {
  server: Server;
  dump: DumpStream;
  /** The folder of the container that has the place. */
  within: string;
  /** The databases that replace those with the name `target`. Default: the whole server is replaced. */
  only?: readonly { database: string; target: string }[] | undefined;
  isLenient: boolean;
  /** For a log: the ID of the dump that could be loaded instead. */
  fallback?: string | undefined;
  /** Called before the first change to the server's files. */
  beforeWriting?: (() => Promise<void>) | undefined;
}

/**
 * Writes a dump into the data folder of a stopped server. Call it only through the procedure that replaces data.
 *
 * @returns sentences about what did not come back
 * @throws `database.*`
 */
export async function restoreDatabase(
  container: TemporaryContainer,
  { server, dump, within, only, isLenient, fallback, beforeWriting }: DatabaseRestore,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<string[]> {
  const real = await TemporaryServer.in(container, server, { within }, signal);
  // Only the vendor's programs can take one database out of a dump, so all of it is loaded next to the real files.
  const loaded = only ? await scratchServerBeside(real, container, server, signal) : real;
  const lacking = isLog(server) ? [] : await real.checkImage(within);
  const lacks = lacking.length === 0 ? '' : `The image lacks ${listText(lacking)}.`;
  if (lacks !== '' && !isLenient) {
    const message = `${lacks} Use an image with all that the server had installed. ${LENIENT_HINT}`;
    throw databaseErrors.loadFailed({ message });
  }
  if (only === undefined) {
    await assertInputArrives(container.shellOf(real.user), signal);
    await beforeWriting?.();
  }
  const ignored = await loaded.load(dump, isLenient, !only).catch((error: unknown) => {
    const isOfDump = !isLenient && hasCode(error, 'database.loadFailed');
    const isOfLog = fallback !== undefined && hasCode(error, 'database.failed');
    if (!isOfDump && !isOfLog) throw error;
    const hint = isOfLog ? dumpInsteadHint(fallback) : LENIENT_HINT;
    throw rewordError(error, ({ message }) => ({
      message: `${message.replace(/\.?$/, '.')} ${hint}`,
    }));
  });
  if (only !== undefined) {
    await beforeWriting?.();
    await real.start();
  }
  const problems = [ignoredErrorsProblem(ignored + lacks) ?? []].flat();
  if (hasUnloggedRows({ database: server }))
    await real.fillUnlogged().catch((error: unknown) => {
      if (!hasCode(error, 'database.failed')) throw error;
      const next = fallback
        ? `To get their rows, restore each with "--only ${fallback}/DATABASE/TABLE --conflict replace".`
        : `This backup has no dump. ${KEEP_UNLOGGED_ROWS}`;
      problems.push(`${messageOf(error).trim().replace(/\.?$/, '.')} ${next}`);
    });
  try {
    for (const { database, target } of only ?? [])
      problems.push(...(await real.copyFrom(loaded, database, target)));
  } catch (error) {
    // The other databases are used again, so their files must not be those of a crash.
    await real.stop().catch(() => undefined);
    throw error;
  }
  await real.stop();
  return problems;
}

/** Prepares a second server in `SCRATCH_MOUNT`, with the same user. */
export function scratchServerBeside(
  real: TemporaryServer,
  container: TemporaryContainer,
  server: Server,
  signal: AbortSignal,
): Promise<TemporaryServer> {
  const scratch = { within: SCRATCH_MOUNT, folder: `${SCRATCH_MOUNT}/data` };
  return TemporaryServer.in(container, { ...server, ...real.owner }, scratch, signal);
}
