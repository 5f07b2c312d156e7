#!/bin/sh
# Reads and writes the mount at $folder with GNU tar. $inner has a line for each path in it that is not its own.
# The folders in $kept_folders are emptied, but never deleted.
# The functions that take paths get them as printf's %b reads them, because a name can have any bytes.
: "${folder:?}" "${inner:?}" "${kept_folders=}"

export LC_ALL=C
unset TAR_OPTIONS CDPATH
cd -P "${PLATFORM_APP_DIR:-$HOME}/$folder" || exit
set -f
IFS='
'

# tar ends with 1 if something has changed meanwhile. Of that, only files matter, whose paths go to standard error.
# The paths that this user may not read follow them, each after a slash.
dump() {
  for path in $inner; do set -- "$@" "--exclude=./$path"; done
  { said=$(tar -cf - --format=gnu --quoting-style=literal --anchored --no-wildcards "$@" . 2>&1 >&4); code=$?; } 4>&1
  denied='^tar: \.(\/.+): Cannot (open|stat|savedir): Permission denied$'
  harmless=': (file changed as we read it|File shrank by .*|File removed before we read it|socket ignored|Exiting with failure status.*)$'
  unread=$(printf '%s\n' "$said" | sed -n -E "s/$denied/\\1/p")
  others=$(printf '%s\n' "$said" | sed -E "/$denied/d; /$harmless/d")
  if [ "$code" = 2 ] && [ -n "$unread" ] && [ -z "$others" ]; then code=1; fi
  [ "$code" -le 1 ] || { printf '%s\n' "$others" >&2; return "$code"; }
  for path in $(printf '%s\n' "$said" | sed -n -E 's/^tar: \.\/(.*): (file changed as we read it|File shrank by .*)$/\1/p'); do
    [ ! -f "./$path" ] || printf '%s\n' "$path" >&2
  done
  printf %s "$unread" >&2
}
decode() { path=$(printf './%b/' "$1"); path=${path%/}; }
existing() {
  for encoded; do
    decode "$encoded"
    if [ -f "$path" ] && [ "$(stat -c %h "$path")" -gt 1 ]; then echo linked
    elif [ -e "$path" ] || [ -L "$path" ]; then echo yes
    else echo no; fi
  done
}
pattern() { printf ./%s "$1" | sed 's/[][*?\\]/\\&/g'; }
delete() {
  [ -e "$1" ] || [ -L "$1" ] || return 0
  set -- "$1" ! -path .
  for kept in $inner; do set -- "$@" ! -path "$(pattern "$kept")/*"; done
  for kept in $inner $kept_folders; do
    kept=$(pattern "$kept")
    while [ "$kept" != . ]; do set -- "$@" ! -path "$kept"; kept=${kept%/*}; done
  done
  find "$@" -type d ! -perm -700 -exec chmod u+rwx {} \; 2>/dev/null
  # It also reports folders that it may not read, and those in which the running app has just written.
  find "$@" -delete 2>/dev/null || find "$@" -delete || [ -z "$(find "$@" 2>/dev/null)" ]
}
# Makes a folder writable, or the nearest one above it that exists.
unlock() {
  while [ ! -d "$1" ]; do set -- "${1%/*}"; done
  [ ! -w "$1" ] || return 0
  chmod u+w "$1" && unlocked=$unlocked$(printf %s/ "$1" | base64 -w0)$IFS
}
lock_again() {
  for name in $unlocked; do chmod u-w "$(printf %s "$name" | base64 -d)"; done
}
load() {
  unlocked=
  trap lock_again EXIT
  trap 'exit 1' HUP PIPE TERM
  [ $# != 0 ] || delete . || return
  for encoded; do
    decode "$encoded"
    [ "$(realpath -m "${path%/*}")" = "$(realpath -ms "${path%/*}")" ] || { echo "A folder above $path is now a link." >&2; return 1; }
    unlock "${path%/*}" || return
  done
  for encoded; do
    decode "$encoded"
    delete "$path" || return
  done
  tar -xpf - --no-same-owner && cat >/dev/null
}
