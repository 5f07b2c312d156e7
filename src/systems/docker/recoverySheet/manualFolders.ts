/* Commands of the recovery sheet that write to the machine on which they run. `$machine` is its name in the backup. */

/**
 * Returns a command that prints a content of any version. BusyBox's `gzip -dcf` refuses uncompressed pieces.
 *
 * @param stem the pieces' path up to the dot before their number, quoted for the shell
 */
export function joinPieces(stem: string): string {
  return `cat ${stem}.* | if [ -f ${stem}.000001.gz ]; then gzip -dc; else cat; fi`;
}

export const TOOLS_NEED = 'GNU tar, gzip and jq, and root on the machines that run the containers.';

/** `fill` never unpacks into a folder that has files: a database can't use a mix of two states. */
export const FILE_FUNCTIONS = `shopt -s nullglob
pieces() { ${joinPieces('"$1"/tar')}; }
own() { chown "$2:$3" "$4" && chmod "$(printf %o "$1")" "$4"; }
parents() {
  jq -r '.Parents[]? | "\\(.Mode) \\(.UID) \\(.GID) \\(.Path)"' "$1" | while read -r mode user group parent; do
    [ -e "$parent" ] || { mkdir -p "$parent" && own "$mode" "$user" "$group" "$parent"; }
  done
  mkdir -p "\${2%/*}/"
}
unpack() { pieces "$1" | tar -xp --numeric-owner --xattrs-include='*' -C "\${@:2}"; }
fill() { if [ "$(ls -A "$2" 2>/dev/null)" ]; then echo "Kept: $2"; else mkdir -p "$2" && unpack "$1" "$2"; fi; }`;

export const FOLDER_COMMANDS = `for folder in parts/folders/"$machine"/*; do
  file=parts/definitions/\${folder#parts/}.json
  path=/$(jq -r .Name "$file")
  parents "$file" "$path"
  if [ "$(jq -r .Type "$file")" = folder ]; then fill "$folder" "$path"
  elif [ -e "$path" ]; then echo "Kept: $path"
  else unpack "$folder" "\${path%/*}/" --no-overwrite-dir; fi
done`;
