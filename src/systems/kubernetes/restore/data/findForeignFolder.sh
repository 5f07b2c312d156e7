#!/bin/sh
# Prints the first folder below $1 that has content which this user may not replace, as error output.
# The further arguments begin the expression of find, and select the folders.

export LC_ALL=C
cd "$1" || exit
shift
set -- "$@" ! -user "$(id -u)" ! -perm -007
for group in $(id -G); do set -- "$@" ! \( -group "$group" -perm -070 \); done
find . "$@" ! -empty -print 2>/dev/null | head -n 1 >&2
