#!/bin/sh
# Exports the licence in the first line of standard input, because the engine stores a container's variables in a file.

read -r licence
if [ -n "$licence" ]; then
  CONSUL_LICENSE=$(printf %b "$licence")
  export CONSUL_LICENSE
fi
