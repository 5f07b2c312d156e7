import type { Server } from './record';
import { scriptCommand } from './scripts';
import { ENTER, settingVariables } from './temporaryServer';
import { databaseTypeOf } from './types';

/** The mark tells the files of an interrupted load from those of a real server. */
const LOAD = String.raw`
mark=$data/cluster-backup.unfinished
if [ ! -e "$mark" ] && data_files | while read -r _ pattern; do
  (IFS=; ls -d -- "$data"/$pattern 2>/dev/null)
done | grep -q .; then
  echo "Kept: $data"
  exit
fi
run=/tmp/cluster-backup-$$ lenient=$IGNORE_ERRORS
${ENTER}
: >"$mark" && delete_data_files && create </dev/null && load && stop && rm "$mark" && echo "Loaded: $data"`;

/**
 * Returns a script for `sh -c` that loads a dump from standard input, for a restore without this program. Run it as the
 * server's user, in a container of its image with the data folder at the same path. It keeps the files of an existing
 * server, and can be repeated. A backup stores it as `Server.loadScript`, so the recovery sheet needs no text for each type.
 */
export function loadScriptOf(server: Server): string {
  const variables = { ...settingVariables(server), data: server.folder };
  return scriptCommand(databaseTypeOf(server), variables, LOAD).at(-1) ?? '';
}
