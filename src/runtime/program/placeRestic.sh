#!/bin/sh
# Unpacks restic's $archive next to itself, and moves the program into $folder/bin if it runs.
: "${archive:?}" "${folder:?}"
set -e

# Small systems have no bzip2.
if command -v bzip2 >/dev/null; then
  bzip2 -dc
elif command -v python3 >/dev/null; then
  python3 -c 'import bz2, shutil, sys; shutil.copyfileobj(bz2.open(sys.stdin.buffer), sys.stdout.buffer)'
elif command -v busybox >/dev/null; then
  busybox bunzip2
else
  echo 'The program bzip2 is missing.' >&2
  exit 1
fi <"$archive" >"$archive.restic"
chmod 755 "$archive.restic"
"$archive.restic" version >/dev/null
mkdir -p "$folder/bin"
mv -f "$archive.restic" "$folder/bin/restic"
