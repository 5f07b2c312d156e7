#!/bin/sh
# Prints the most frequent owner near the top of the folder $0 as error output, apart from root: "COUNT UID:GID".

find "$0" -maxdepth 2 ! -user 0 -exec stat -c %u:%g {} + 2>/dev/null |
  head -n 1000 | sort | uniq -c | sort -rn | head -n 1 >&2
