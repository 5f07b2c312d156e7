import { posix } from 'node:path';
import { shellScript } from '../../text/script';
import { databaseErrors } from '../errors';
import type { Scratch } from './scratchServer';
import { runCommand } from '../scripts';
import detachFiles from '../scripts/detachFiles.sh';
import moveAside from '../scripts/moveAside.sh';
import type { LeftOutTest, SavedDatabase } from './site';
import { hasUnloggedRows } from '../unloggedRows';
import { TemporaryServer } from '../load/temporaryServer';

/**
 * Writes a server's files and its log into a temporary volume.
 *
 * @param isLeftOut for the place with the data folder
 * @returns false if the server also needs folders that the backup does not locate
 */
export async function restoreServerFiles(
  { server, logs }: SavedDatabase,
  { container, folder, signal }: Scratch,
  isLeftOut?: LeftOutTest,
): Promise<boolean> {
  // Backups of 0.5.0 name only the places.
  if (server.linkedPlaces && !server.links) return false;
  const { volume } = container;
  const run = (script: string, ...args: string[]) =>
    runCommand(container.shellOf('0:0'), ['sh', '-c', script, 'sh', ...args], signal);
  const links = (server.links ?? []).filter(
    (link) => !logs.some(({ database }) => database.folder === link.folder),
  );
  const roots = new Map([[server.place, volume]]);
  for (const { place } of links) {
    if (roots.has(place)) continue;
    const aside = posix.join(volume, `.cluster-backup-${roots.size}`);
    roots.set(place, aside);
    await container.restoreFiles(place, signal);
    const { code, errors } = await run(
      shellScript([moveAside], { volume, aside, owner: `${server.uid}:${server.gid}` }),
    );
    if (code !== 0) throw databaseErrors.failed({ message: errors });
  }
  await container.restoreFiles(server.place, signal, isLeftOut);
  const { output: brokenLinks } = await run(
    shellScript([detachFiles], {
      data: folder,
      real_data: server.folder,
      has_log: logs.length > 0 ? 'yes' : '',
    }),
    ...links.flatMap((link) => [
      link.folder,
      posix.join(roots.get(link.place) ?? volume, link.path),
    ]),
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

/**
 * Call it after `restoreServerFiles` has written all files.
 *
 * @returns false if the log lacks the rows of unlogged tables
 * @throws `database.failed`
 */
export async function fillUnlogged(
  { logs }: SavedDatabase,
  { container, folder, signal }: Scratch,
): Promise<boolean> {
  const log = logs.find(hasUnloggedRows);
  if (log === undefined) return false;
  const where = { within: container.volume, folder };
  await (await TemporaryServer.in(container, log.database, where, signal)).fillUnlogged();
  return true;
}
