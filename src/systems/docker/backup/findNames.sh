#!/bin/sh
# Prints the paths below the folder $1 that have one of the names in $names. A NUL ends each, and "end" follows the last.
: "${names:?}"

cd "$1" || exit
set --
for name in $names; do set -- "$@" -o -name "$name"; done
shift
# A file may be deleted meanwhile, which fails the search but does not end it.
find . \( "$@" \) -print0 2>/dev/null
printf end
