#!/bin/sh
# Writes $bytes of the input to $file, and gives it $owner and $mode. If $target is another path, it becomes a link to the
# file. It needs root.
: "${file:?}" "${target:?}" "${bytes:?}" "${owner:?}" "${mode:?}"

set -e
mkdir -p "${target%/*}/"
rm -f "$target"
head -c "$bytes" >"$file"
chown "$owner" "$file"
chmod "$mode" "$file"
[ "$file" = "$target" ] || ln -s "$file" "$target"
