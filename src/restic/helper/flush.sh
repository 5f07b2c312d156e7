#!/bin/sh
# Defines flush, which writes all changes in the mounts below $data_root to their disks.
#
# A write to a memory-mapped file changes the file's time only if its page was clean. Flushing makes all pages clean.
# Plain sync would also wait for every other disk of the machine.
: "${data_root:?}"

flush() {
  while read -r _ path _; do
    case $path in "$data_root"/*) sync -f "$(printf %b "$path")" 2>/dev/null || { sync; return; } ;; esac
  done < /proc/mounts
}
