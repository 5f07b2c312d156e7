import { posix } from 'node:path';
import { shellScript } from '../../../text/script';
import type { Scratch } from './scratchServer';
import { runCommand } from './scripts';
import detachFiles from './scripts/detachFiles.sh';
import type { SavedDatabase } from './site';
import { TemporaryServer } from './temporaryServer';

/**
 * Writes a server's files and its log into a temporary volume.
 *
 * @returns false if the server also needs other folders
 */
export async function restoreServerFiles(
  { server, logs }: SavedDatabase,
  { container, folder, signal }: Scratch,
): Promise<boolean> {
  const hasOnlyLog = (place: string) => logs.some(({ database }) => database.place === place);
  if (server.linkedPlaces?.every(hasOnlyLog) === false) return false;
  await container.restoreFiles(signal);
  const script = shellScript([detachFiles], {
    data: folder,
    has_log: logs.length > 0 ? 'yes' : '',
  });
  const { output: brokenLinks } = await runCommand(
    container.shellOf('0:0'),
    ['sh', '-c', script],
    signal,
  );
  if (brokenLinks !== '') return false;
  for (const { database, bytes, read } of logs) {
    const where = {
      within: container.volume,
      folder: database.folder === server.folder ? folder : posix.join(folder, 'pg_wal'),
    };
    const target = await TemporaryServer.in(container, database, where, signal);
    await target.load({ chunks: read(), bytes });
  }
  return true;
}
