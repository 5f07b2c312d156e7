#!/bin/sh
# login.sh FOLDER: the forced command of sshd. The user's name selects the container.
[ ! -e "$1/faults/text" ] || cat "$1/faults/text"
[ ! -e "$1/faults/refuse-$USER" ] || { cat "$1/faults/refuse-$USER" >&2; exit 255; }
printf '%s\0' "${SSH_ORIGINAL_COMMAND-}" >>"$1/commands"
exec sh "$1/users/$USER" "${SSH_ORIGINAL_COMMAND:-bash}"
