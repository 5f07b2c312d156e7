#!/bin/sh
# Prints a line with the database programs that the container has, a line with its writable mounts in the app's folder,
# as /proc/mounts escapes them, and then its variables, each followed by a NUL.

for program in pg_dump mariadb-dump mysqldump mongodump; do
  ! command -v "$program" >/dev/null || printf '%s ' "$program"
done
echo
app=$(cd -P "${PLATFORM_APP_DIR:-$HOME}" && pwd)
while read -r _ point type _; do
  case $point in "$app"/*) ;; *) continue ;; esac
  path=$(printf %b "$point")
  if [ "$type" != tmpfs ] && [ -d "$path" ] && [ -w "$path" ]; then printf '%s ' "${point#"$app"/}"; fi
done </proc/mounts
echo
env -0
