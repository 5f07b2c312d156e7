#!/bin/sh
# Prepares the folder $HOME for a server without a network: mounts a tmpfs at "memory", and connects the unix socket
# $socket to $port, if there is one. It needs its own namespaces and "sh -e". $0 is Node.js, and $relay_js is
# relay.script.js.
: "${socket:?}" "${port?}" "${relay_js:?}"

ip link set lo up
cd "$HOME" || exit
mkdir memory
mount -n -t tmpfs -o mode=700 tmpfs memory
if [ -n "$port" ]; then
  ELECTRON_RUN_AS_NODE=1 "$0" -e "$relay_js" "$socket" "$port" &
fi
