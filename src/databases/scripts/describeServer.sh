#!/bin/sh
# Logs in to the server with the process ID $pid, and prints what a backup has to know about it. It changes nothing.
# It exits with $no_login if no login works. It needs functions.sh and the type's scripts.
# With $catalog_line, that line and the server's catalog follow. "listed" confirms that the catalog is complete.
: "${no_login:?}" "${catalog_line=}"
# find_user and login set these.
: "${uid=}" "${gid=}" "${as=}" "${programs=}" "${data=}"

print_description() {
  describe || exit
  ! have describe_backup || describe_backup
  # shellcheck disable=SC2016 # The inner shell expands them.
  $as sh -c 'cd "$0" && for f in *; do [ -L "$f" ] || [ ! -d "$f" ] || printf "subfolder\t%s\n" "$f"; done' "$data"
  # Of the entries in the data folder, small files get a checksum.
  # shellcheck disable=SC2016 # The inner shell expands them.
  $as sh -c 'cd "$0" && for f in * .[!.]*; do [ ! -e "$f" ] || printf "entry\t%s\n" "$f"; done &&
    find . -maxdepth 1 -type f -size -256 -exec md5sum {} + | sed "s/^/checksum	/"' "$data" 2>/dev/null
  top=
  while read -r _ _ _ _ point _; do
    [ ! -d "$point" ] || say mounted "$point"
    case $data/ in "$point"/*) [ ${#point} -le ${#top} ] || top=$point ;; esac
  done </proc/self/mountinfo
  # Hidden files are those of a home folder.
  [ -z "$top" ] || ! find "$top" -xdev \( -path "$data" -o -name '.*' \) -prune -o -type f -print 2>/dev/null | grep -q . ||
    say hasNeighbours ''
}
print_catalog() {
  [ -z "$catalog_line" ] || { printf '%s\n' "$catalog_line" && catalog 2>/dev/null && say listed ''; }
}

read_hints
find_user
login || exit "$no_login"
say uid "$uid"
say gid "$gid"
say setting.programs "$programs"
! have ask || (ask) 2>/dev/null
! have ask_as_client || ask_as_client
# Both run at the same time. The catalog waits in the pipe.
print_catalog | { print_description </dev/null; cat; }
