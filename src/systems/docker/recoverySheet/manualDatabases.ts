/* The commands of the recovery sheet for databases that need a log or a dump besides their files. */
import type { ManualStep } from '../../../core/ports';
import { stop } from '../../../core/recovery/fetchCommands';
import { joinPieces } from './manualFolders';

/** Prints the manifest's entry of each dump or log that must be loaded. @param node in the shell. Default: all nodes */
function dumpsOn(node: string | undefined): string {
  const onNode = ' and ((.database.place / "/")[1] | @uri) == $machine';
  const isLoaded =
    '(.id as $id | $summary[0].loads as $loads | if $loads then any($loads[]; . == $id) else .database.hasFiles == false end)';
  // Without databases, the machine needs no jq.
  return `{ ! grep -q '"database"' parts/manifest.json || jq -c ${node ? `--arg machine "${node}" ` : ''}--slurpfile summary parts/summary.json '(.logs, .dumps)[]? |
  select(${isLoaded}${node ? onNode : ''})' parts/manifest.json; }`;
}

/** The dump goes to a file first, because a load can't tell a pipe that broke from the end of a dump. */
export function loadStep(docker: string, node: string, note = ''): ManualStep {
  return {
    title: 'Load the databases, before anything starts',
    commands: `${dumpsOn(node)} | while read -r dump; do
  ask() { jq -r "$1" <<<"$dump"; }
  id=$(ask .id) folder=parts/$(ask .folder) image=$(ask .database.image.id)
  ${docker} image inspect "$image" &>/dev/null || image=$(ask '.database.image | .digests[0] // .name')
  mount=$(ask '.database | (.place / "/") as $place | ["dst=\\(.mount.target)"] + if $place[0] == "volume"
    then ["src=\\($place[2])", (.mount.path | select(. != "") | "volume-subpath=\\(.)")]
    else ["type=bind", "src=/\\($place[2:] + [.mount.path] | join("/"))"] end | @csv')
  echo "$id"
  jq -e --arg own "$(ask .folder)" 'all(.incomplete[]?; .folder != $own)' parts/summary.json >/dev/null || { echo 'It is not complete. Use another backup.'; continue; }
  if [ -f "$folder/snapshot" ]; then unpack "$folder" "$folder/"; else ${joinPieces('"$folder"/data')} >"$folder/dump"; fi &&
  ${docker} run --rm -i --network none --no-healthcheck --env IGNORE_ERRORS --env REPLACE --user "$(ask '.database | "\\(.uid):\\(.gid)"')" \\
    --mount "$mount" --entrypoint sh "$image" -c "$(ask .database.loadScript)" <"$folder/dump" &&
  : >"$folder/loaded" && rm "$folder/dump" || echo "Not loaded: $id"
done`,
    needs: ['jq, and space for the largest dump, if the cluster has databases.'],
    note: `PostgreSQL needs its log besides its files, and some databases come back from a dump. Each comes with a script that loads it with the programs of its image, and keeps an existing database. If a load fails, fix the cause and repeat the step. To continue after errors in a dump, run \`export IGNORE_ERRORS=yes\` first.${note}`,
  };
}

export const OTHER_NODES_NOTE =
  ' The dumps of each other node must be loaded there. The step that starts the stacks says how to confirm that.';

/** Keeps a server from starting without its files. It would create an empty database. */
export function assertLoaded(node?: string): string {
  return `dumps=$(${dumpsOn(node)}) && ! { [ -z "$dumps" ] || jq -r .folder <<<"$dumps"; } | while read -r folder; do
  [ -f "parts/$folder/loaded" ] || echo "Not loaded: $folder. To start without it, or if it is loaded: touch parts/$folder/loaded"
done | grep . || ${stop('Repeat the step that loads the databases.')}`;
}
