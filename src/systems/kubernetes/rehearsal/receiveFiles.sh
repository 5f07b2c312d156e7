#!/bin/sh
# Unpacks a tar into $volume, without the first $depth folders of its names. It needs functions.sh.
# The input never ends, so each piece of the tar follows a line with its length, and the length 0 ends it.
: "${volume:?}" "${depth:?}" "${owner:?}"

while read -r length && [ "$length" != 0 ]; do first_bytes "$length" || exit; done |
  { tar xf - -C "$volume" --numeric-owner --strip-components "$depth" && cat >/dev/null; } || exit
[ "$(id -u)" != 0 ] || chown "$owner" "$volume"
