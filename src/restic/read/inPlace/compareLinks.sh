#!/bin/sh
# Prints "differs" as error output if a link in the folder $1 has another target than in the file $2.
# That file has the name and the target of each link, each ended by a NUL. It needs BusyBox.

cd "$1" || exit
# shellcheck disable=SC3045 # BusyBox has read -d.
while IFS= read -r -d '' name && IFS= read -r -d '' link; do
  [ "$(readlink -n "$name"; echo .)" = "$link." ] || { echo differs >&2; break; }
done <"$2"
