#!/bin/sh
# Writes all changes in the folder $1, and in the mounts below it, to their disks.
# sync without a path would also wait for every other disk of the machine.

sync -f "$1" || exit
while read -r _ path _; do
  path=$(printf %b "$path")
  case $path in "$1"/*) [ ! -d "$path" ] || sync -f "$path" || exit ;; esac
done < /proc/mounts
