#!/bin/sh
# Starts the installed $build in $folder. Schedules name this file, so they outlive updates, also those of $node.
: "${folder:?}" "${build:?}" "${node:?}"

[ ! -x "$folder/node" ] || node=$folder/node
[ -x "$node" ] || node=node
export PATH="$folder/bin:$PATH"
exec "$node" "$folder/builds/$build/dist/cli.js" "$@"
