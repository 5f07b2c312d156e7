/*
 * A stopped server's files bring back only all of its databases. So before one database is replaced, the safety backup
 * also gets a dump of those files. A dump of the running server would lack the writes until its stop.
 */
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { RunContext, StoppedDump } from '../../core/ports';
import { asError } from '../../core/util/catchErrors';
import { scannedDump } from '../dumpContents';
import { databaseTypeOf } from '../engines/types';
import type { DumpContents, StoredDatabase } from '../record';
import { scratchServerBeside } from './restoreDatabase';
import { TemporaryServer, type TemporaryContainer } from './temporaryServer';

interface StoppedServer {
  /** Of the dump in the safety backup. */
  id: string;
  /** What the cluster type's format records about a dump. */
  entry: { database: StoredDatabase } & Record<string, unknown>;
  /** The databases that the restore replaces. */
  targets: readonly string[];
  /** The folder of the container that has the place. */
  within: string;
  /** Provides a container like that of the load. */
  withContainer(
    context: RunContext,
    work: (container: TemporaryContainer) => Promise<void>,
  ): Promise<void>;
}

/** Returns undefined unless single databases are replaced, in a server of a type that can make such a dump. */
export function stoppedDumpOf(server: StoppedServer): StoppedDump | undefined {
  const { id, entry, targets } = server;
  const type = databaseTypeOf(entry.database);
  if (targets.length === 0 || !type.canDumpFiles) return undefined;
  // The restored backup's checksum of the other files is outdated.
  const database = { ...entry.database, otherFiles: undefined, hasFiles: true };
  let contents: DumpContents = { databases: [], tables: [] };
  const onContents = (scanned: DumpContents) => {
    // A dump does not list an empty database, which going back has to empty again.
    contents = { ...scanned, databases: [...new Set([...scanned.databases, ...targets])] };
  };
  return {
    id,
    record: () => ({ ...entry, database, contents }),
    read: (context) => scannedDump(type, dumpFiles(server, context), onContents),
  };
}

async function* dumpFiles(server: StoppedServer, context: RunContext): AsyncGenerator<Buffer> {
  const { id, entry, within } = server;
  const { signal } = context;
  context.progress({ phase: `Reading ${id}` });
  const bytes = new PassThrough().on('error', () => undefined);
  const dumping = server
    .withContainer(context, async (container) => {
      const real = await TemporaryServer.in(container, entry.database, { within }, signal);
      const scratch = await scratchServerBeside(real, container, entry.database, signal);
      await pipeline(scratch.dumpFilesOf(real), bytes, { end: false });
    })
    .then(
      () => bytes.end(),
      (error: unknown) => bytes.destroy(asError(error)),
    );
  try {
    yield* bytes as AsyncIterable<Buffer>;
  } finally {
    await dumping;
  }
}
