#!/bin/bash
# container.sh FOLDER COMMAND: runs a shell command in the container that FOLDER/settings describes.
# Only /tmp and the mounts can be written to. Needs a mount namespace of its own.
set -eu
declare root user deployed
declare -a mounts variables
# shellcheck source=/dev/null
source "$1/settings"
mount --bind -o ro "$root" "$root"
mount --rbind /dev "$root/dev"
mount -t tmpfs shm "$root/dev/shm"
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
mount --bind "$1/tmp" "$root/tmp"
mount --bind -o ro "$1/app" "$root/app"
for ((i = 0; i < ${#mounts[@]}; i += 2)); do
  # A real container mounts once. So a source that was deleted stays unusable until the next deployment.
  if now=$(stat -c '%i %w %n' "${mounts[i]}" 2>/dev/null) && [[ $deployed == *"$now"* ]]; then
    mount --bind "${mounts[i]}" "$root${mounts[i + 1]}"
  fi
done
exec /usr/sbin/chroot --userspec "$user:$user" "$root" /usr/bin/env -i -C /app "${variables[@]}" bash -c "$2"
