#!/bin/sh
# Prints all mount points, the sorted entries of the folder $1, and "end" with an exit code. It needs BusyBox.
# $2 is the program of sed that puts each entry on one line. The further arguments are the expression of find.

export LC_ALL=C
cd "$1" || exit
escape=$2
shift 2
while read -r _ path _; do printf '%s\n' "$path"; done </proc/mounts
# shellcheck disable=SC3040 # BusyBox has it.
set -o pipefail
find . "$@" |
  xargs -0 stat -c '%n//%f %s %b %h %d:%i %t:%T %u %g %Y %Z' |
  sed "$escape" | tr / '\001' | sort
echo "end $?"
# It waits for an answer, because a shell may drop output that is unread at the end.
read -r _
