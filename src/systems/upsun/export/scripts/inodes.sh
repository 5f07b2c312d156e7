#!/bin/sh
# Prints the inode of each of the app's folders in $folders, or an empty line if it can't be read.
: "${folders:?}"

printf '%s\n' "$folders" | while IFS= read -r folder; do
  stat -c %i "${PLATFORM_APP_DIR:-$HOME}/$folder/." 2>/dev/null || echo
done
