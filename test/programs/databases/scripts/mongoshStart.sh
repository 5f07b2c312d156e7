#!/bin/sh
# Starts mongosh.cjs, which is next to this file. Most runs are short, so optimizing code and collecting garbage would
# only cost time. V8 accepts the saved code only with the options with which it was compiled.
exec "${0%/*}/node" --no-warnings --no-opt --no-flush-bytecode --initial-old-space-size=256 \
  --min-semi-space-size=64 --max-semi-space-size=64 "${0%/*}/mongosh.cjs" "$@"
