#!/bin/sh
# Prints restic's version as error output, and "no SELinux" and "full root" if they apply to the claim at $mount.
#
# Root has all rights on a local disk, if it has CHOWN and DAC_OVERRIDE, which are the two lowest capabilities.
# $0 has the digits with which the mask of its capabilities may end.
: "${mount:?}"

exec >&2
restic version
grep -q seclabel /proc/mounts
[ $? = 1 ] && echo 'no SELinux'
grep -qE " $mount (ext[234]|xfs|btrfs|zfs|tmpfs|overlay) " /proc/mounts &&
  grep -q "^CapEff.*[$0]$" /proc/self/status && echo 'full root'
