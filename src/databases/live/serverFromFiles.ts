import { posix } from 'node:path';
import { hasCode, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { databaseErrors } from '../errors';
import { pathInPlace } from '../files/dataFiles';
import type { FileChoice, Selection, SomeFiles } from '../liveEngine';
import type { DumpContents } from '../record';
import { fillUnlogged, restoreServerFiles } from '../rehearse/scratchFiles';
import { withScratch, type Scratch } from '../rehearse/scratchServer';
import type { DatabaseSite, LeftOutTest, SavedDatabase } from '../rehearse/site';
import { runCommand } from '../scripts';
import type { ServerConnection } from '../serverConnection';
import { liveEngineOf } from './engines';

/** A smaller server is restored completely in about the time of a second attempt. */
const WORTH_CHOOSING_BYTES = 100e6;

/** A temporary server with the state of a backup. */
export interface SavedServer {
  connection: ServerConnection;
  /** The errors that a lenient load has ignored. */
  ignored: string;
  /** What the dump that it has loaded does not keep exactly. */
  caveat?: string | undefined;
  /** It has the selections, but reading another table may fail. After such an error, the work runs again with more files. */
  lacksFiles: boolean;
}

export async function startFromFiles(
  saved: SavedDatabase,
  scratch: Scratch,
  { progress }: RunContext,
  { isLeftOut, withUnlogged }: { isLeftOut?: LeftOutTest; withUnlogged?: boolean },
): Promise<ServerConnection> {
  progress({ phase: `Starting ${saved.name} as it was in the backup` });
  if (!(await restoreServerFiles(saved, scratch, isLeftOut)))
    throw databaseErrors.failed({ message: `${saved.name} links to other folders.` });
  if (withUnlogged) await fillUnlogged(saved, scratch);
  const server = await scratch.server();
  await server.start({ isScratch: true });
  return server.connection;
}

/** Runs work with a server that has only the files for some selections. Returns undefined if it needs all files. */
export async function withSomeFiles<T>(
  site: DatabaseSite,
  saved: SavedDatabase,
  {
    contents,
    selections,
  }: { contents: DumpContents | undefined; selections: readonly Selection[] },
  context: RunContext,
  work: (server: SavedServer) => Promise<T>,
): Promise<{ result: T } | undefined> {
  const { fileBytes = 0 } = saved;
  if (fileBytes < WORTH_CHOOSING_BYTES) return undefined;
  const { someFiles } = await liveEngineOf(saved.server.type);
  for (const choice of someFiles?.choices(saved.server, contents, selections) ?? []) {
    if (someFiles === undefined || choice.bytes >= fileBytes) continue;
    const smaller = { ...saved, fileBytes: choice.bytes };
    try {
      return await withScratch(site, smaller, 'files', context, async (scratch) => {
        const connection = await startWithChoice(saved, { someFiles, choice }, scratch, context);
        if (!(await someFiles.hasSelected(connection, selections)))
          throw databaseErrors.failed({
            message: 'A selected table has larger files than expected.',
          });
        return { result: await work({ connection, ignored: '', lacksFiles: true }) };
      });
    } catch (error) {
      if (!hasCode(error, /^database\./)) throw error;
      context.log.info(`More files of ${saved.name} are restored. ${messageOf(error)}`);
    }
  }
  return undefined;
}

async function startWithChoice(
  saved: SavedDatabase,
  { someFiles, choice }: { someFiles: SomeFiles; choice: FileChoice },
  scratch: Scratch,
  context: RunContext,
): Promise<ServerConnection> {
  const dataFolder = pathInPlace(saved.server);
  const leftOut = new Set<string>();
  const isLeftOut: LeftOutTest = (pathOfPlace, size) => {
    const path = posix.relative(`/${dataFolder}`, `/${pathOfPlace}`);
    if (!choice.isLeftOut(path, size)) return false;
    if (!choice.isLeftOut(posix.dirname(path), 0)) leftOut.add(path);
    return true;
  };
  const connection = await startFromFiles(saved, scratch, context, { isLeftOut });
  // The recovery creates such a file again, with only the pages that its log has. That would look like a smaller table.
  await someFiles.flush(connection);
  const paths = [...leftOut].map((path) => posix.join(scratch.folder, path));
  const shell = scratch.container.shellOf('0:0');
  const { code, errors } = await runCommand(shell, ['rm', '-rf', '--', ...paths], scratch.signal);
  if (code !== 0) throw databaseErrors.failed({ message: errors });
  return connection;
}
