#!/bin/sh
# Writes the content of an empty file, and skips its holes. It needs BusyBox.
#
# $1 is the path with octal escapes, $2 the size, and $3 the time in seconds. The input has runs of data, each after a
# line with its first block and its length. A block has $block_bytes. Only the line "end" shows that it was complete.
: "${block_bytes:?}"

# The dot keeps a line feed at the end of a name.
# shellcheck disable=SC2059 # printf decodes the escapes, and the path has no percent sign.
file=$(printf "$1.")
file=${file%.}
truncate -s "$2" "$file" || exit
while read -r block bytes; do
  [ "$block" = end ] && exec touch -c -d "@$3" "$file"
  said=$(dd of="$file" ibs="$bytes" count=1 iflag=fullblock obs="$block_bytes" seek="$block" conv=notrunc 2>&1) ||
    { echo "$said" | grep -v ' records ' >&2; exit 1; }
done
exit 1
