#!/bin/sh
# Prints "filer" if $filer_folder in the claim at $mount has only the snapshots of a filer. If $0 is "search", it also
# prints the paths among its arguments that are missing, and the files with one of the names in $server_files.
# A NUL ends each of these, and "end" follows the last.
: "${mount:?}" "${filer_folder:?}" "${server_files:?}"

cd "$mount" || exit
# Each snapshot of a filer is a file system of its own, which no folder of a user is.
is_of_filer() {
  [ -d "$1" ] && [ ! -L "$1" ] && ls "$1" >/dev/null && own=$(stat -c %d .) || return
  for one in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    [ ! -L "$one" ] || return
    [ ! -e "$one" ] || { disk=$(stat -c %d "$one/.") && [ "$disk" != "$own" ]; } || return
  done
}
skipped=
is_of_filer "$filer_folder" && skipped=./$filer_folder && printf 'filer\0'
if [ "$0" = search ]; then
  for path; do [ -e ".$path" ] || [ -L ".$path" ] || printf '%s\0' "$path"; done
  set --
  for name in $server_files; do set -- "$@" -o -name "$name"; done
  shift
  find . -path "$skipped" -prune -o \( "$@" \) -print0
fi 2>/dev/null
printf end
