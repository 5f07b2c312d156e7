#!/bin/sh
# Runs its arguments as a program until standard input closes, so that the program ends with its parent process, even
# after a crash. It then deletes the folder in $0, if there is one.

exec 3<&0
"$@" </dev/null &
program=$!
trap '' PIPE
{ while read -r _ <&3; do :; done; kill -9 "$program"; } >/dev/null 2>&1 &
holder=$!
wait "$program"
ended=$?
kill "$holder" 2>/dev/null
[ "$ended" -ne 137 ] || [ -z "$0" ] || /bin/rm -rf -- "$0" || { sleep 1; /bin/rm -rf -- "$0"; }
exit "$ended"
