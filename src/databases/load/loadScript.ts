import { type Server, isLog, type StoredDatabase } from '../record';
import { scriptCommand } from '../scripts';
import loadByHand from '../scripts/loadByHand.sh';
import { settingVariables } from './temporaryServer';
import { UNLOGGED_SETTING } from '../unloggedRows';
import { databaseTypeOf } from '../engines/types';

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
  server: StoredDatabase,
  files: string[],
  { withUnlogged = false } = {},
): StoredDatabase {
  const { version, uid, gid, image, place, mount, folder } = server;
  const settings = { ...timelineSettings(server, withUnlogged), files: files.join('\n') };
  const log = { type, version, folder, uid, gid, files, settings };
  return { ...log, loadScript: loadScriptOf(log), image, place, mount, hasFiles: false };
}

/**
 * For newTimeline.sh, if an archive or a replica gets the log, or if rows follow it. It can't replay a log without the
 * server's linked folders, which a load does not mount.
 */
function timelineSettings(
  { settings, links }: StoredDatabase,
  withUnlogged: boolean,
): Server['settings'] {
  if (links !== undefined || !('timeline_options' in settings)) return {};
  if (!withUnlogged && !('followed' in settings)) return {};
  const needed = Object.entries(settings).filter(
    ([name]) => name === 'programs' || name.startsWith('timeline_'),
  );
  return { ...Object.fromEntries(needed), ...(withUnlogged && { [UNLOGGED_SETTING]: 'yes' }) };
}
