#!/bin/sh
# Runs the program $1 three times with server.json: normally, in recovery mode, and normally again. It goes on to the
# next server when $restart_file appears, and deletes that file. It needs enterIsolation.sh.
#
# The storage can be large, and Vault encrypts it, so it is on disk.
: "${restart_file:?}"

mkdir data
for mode in '' -recovery ''; do
  "$1" server -config=server.json $mode >/dev/null &
  until [ -e "$restart_file" ]; do kill -0 $! 2>/dev/null; sleep 0.1; done
  kill -9 $!
  wait $! 2>/dev/null || :
  rm "$restart_file"
done
