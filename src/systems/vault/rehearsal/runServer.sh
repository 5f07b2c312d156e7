#!/bin/sh
# Runs the program $1 three times with server.json: normally, in recovery mode, and normally again. It goes on to the
# next server when $restart_file appears, and deletes that file. It needs enterIsolation.sh.
#
# A network namespace does not hide files or unix sockets, and restored settings can name both. So the server gets a
# root folder with only its program, libraries and storage. The storage can be large, and Vault encrypts it, so it is
# on disk.
: "${restart_file:?}"

program=$(command -v "$1")
mkdir data memory/data
for library in /lib*/ld-*.so* $(ldd "$program" 2>/dev/null | grep -o '/[^ ]*'); do
  [ -f "$library" ] || continue
  mkdir -p "memory${library%/*}"
  cp -fL "$library" "memory$library"
done
cp server.json memory
: >memory/server
mount -n --bind "$program" memory/server
mount -n -o remount,bind,ro memory/server
mount -n --bind data memory/data
for mode in '' -recovery ''; do
  HOME=/ TMPDIR=/data chroot memory /server server -config=/server.json $mode >/dev/null &
  until [ -e "$restart_file" ]; do kill -0 $! 2>/dev/null; sleep 0.1; done
  kill -9 $!
  wait $! 2>/dev/null || :
  rm "$restart_file"
done
