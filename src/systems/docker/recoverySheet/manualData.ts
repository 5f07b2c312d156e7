/* The commands of the recovery sheet for the data of an incremental backup. */
import type { ManualStep } from '../../../core/ports';
import { block, stop } from '../../../core/recovery/fetchCommands';

const IS_INCREMENTAL = `grep -q '^  "incremental":' parts/summary.json`;

/**
 * Gives each content the folder that its pieces would have, so the other steps work for both kinds of backup. Without
 * `-r`, `read` removes the escapes of JSON.
 */
const LIST_SNAPSHOTS = String.raw`values() { sed -nE "s/^ *\"($1)\": \"(.*)\",?$/\2/p"; }
values 'id|repository|snapshot|path' <parts/summary.json |
while IFS= read -r id && read -r repository && read -r snapshot && IFS= read path; do
  folder=parts/images/$snapshot
  [[ $id = image/* ]] || folder=parts/$(grep -FA 4 "\"id\": \"$id\"," parts/manifest.json | values folder)
  mkdir -p "$folder" && printf '%s\n' "$repository" "$snapshot" "$path" >"$folder/snapshot"
done`;

/**
 * These replace `unpack` and `fill` of `FILE_FUNCTIONS`. restic does not set the owner and mode of its target. It lists
 * modes as Go has them: bit 31 marks a folder, and bits 23, 22 and 20 are setuid, setgid and sticky.
 */
const FUNCTIONS = `number() { sed -E "s/.*\\"$1\\":([0-9]+).*/\\1/" <<<"$entry"; }
unpack() {
  local repository snapshot path entry mode to=$2
  { read -r repository; read -r snapshot; IFS= read -r path; } <"$1/snapshot"
  echo "Not restored: $1" >"$1/unfinished"
  open_repository "$repository" &&
  entry=$(restic --no-lock ls --json "$snapshot" "$path" | sed -n 2p) && [ "$entry" ] && mode=$(number mode) &&
  if ((mode >> 31)); then restic --no-lock restore --sparse "$snapshot:$path" --target "$to"
  else to=$2\${path##*/}; restic --no-lock dump "$snapshot" "$path" >"$to" || { rm "$to"; false; }; fi &&
  own $((mode & 0777 | mode >> 12 & 06000 | mode >> 11 & 01000)) "$(number uid)" "$(number gid)" "$to" &&
  rm "$1/unfinished"
}
fill() {
  if [[ $(ls -A "$2" 2>/dev/null) && ! -f $1/unfinished ]]; then echo "Kept: $2"; else mkdir -p "$2"; unpack "$1" "$2/."; fi
}`;

export const SNAPSHOTS_STEP: ManualStep = {
  title: 'Find the data, if the backup is incremental',
  commands: `if ${IS_INCREMENTAL}; then\n${LIST_SNAPSHOTS}\n${FUNCTIONS}\nfi`,
  note: 'If restic fails in a later step, fix the cause and repeat that step. To use another backup, delete `parts` and the data that was written, and start again.',
};

export const DUMPS_STEP: ManualStep = {
  title: 'If you need the dumps of an incremental backup, write them to files',
  commands: `for file in parts/dumps/*/*/snapshot; do
  unpack "\${file%/*}" "\${file%/*}/" && echo "Written: \${file%/*}/dump"
done`,
  note: 'These files are not compressed.',
};

/** Keeps commands from starting containers without the data of an incremental backup. */
export function onlyWithData(hasRepositories: boolean | undefined, commands: string): string {
  if (hasRepositories !== true) {
    const message =
      'This backup is incremental, so its data was not restored. Use a newer sheet, or Cluster Backup.';
    return block([`! ${IS_INCREMENTAL} || ${stop(message)}`, commands]);
  }
  return block([
    `! ${IS_INCREMENTAL} || [[ $(type unpack) = *restic* ]] || ${stop('Repeat the steps, from the one that finds the data.')}`,
    `! grep -h . parts/{volumes,folders}/*/*/unfinished /dev/null || ${stop('Repeat the step that failed to restore this data.')}`,
    commands,
  ]);
}
