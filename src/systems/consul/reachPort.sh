#!/bin/sh
# Connects standard input and output to the local port $1. Consul's usual image has nc, and its UBI image has bash.

if command -v nc >/dev/null; then exec nc 127.0.0.1 "$1"; fi
# shellcheck disable=SC2016 # bash expands it.
exec bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" 4<&0; cat <&4 >&3 & exec cat <&3' "$1"
