import { type Server, isLog, type StoredDatabase } from './record';
import { scriptCommand } from './scripts';
import loadByHand from './scripts/loadByHand.sh';
import { settingVariables } from './temporaryServer';
import { databaseTypeOf } from './types';

/**
 * Returns a script for `sh -c` that loads a dump from standard input, for a restore without this program. Run it as the
 * server's user, in a container of its image with the data folder at the same path. It keeps the files of an existing
 * server, and can be repeated. A backup stores it as `Server.loadScript`, so the recovery sheet needs no text for each type.
 */
export function loadScriptOf(server: Server): string {
  const type = databaseTypeOf(server);
  const has_live_files = type.dumpsOwnFiles || isLog(server) ? '' : 'yes';
  const variables = { ...settingVariables(server), data: server.folder, has_live_files };
  return scriptCommand(type, variables, loadByHand).at(-1) ?? '';
}

/** Returns the record of a log that stands for some files in a folder. */
export function logRecord(
  type: string,
  { version, uid, gid, image, place, mount, folder }: StoredDatabase,
  files: string[],
): StoredDatabase {
  const log = { type, version, folder, uid, gid, files, settings: { files: files.join('\n') } };
  return { ...log, loadScript: loadScriptOf(log), image, place, mount, hasFiles: false };
}
