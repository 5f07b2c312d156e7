#!/bin/sh
# Changes to a root folder that has only $HOME, and this machine's programs, read-only. A network namespace does not hide
# files or unix sockets, and restored settings can name both. It needs enterIsolation.sh, further mount and process
# namespaces, and "sh -e". $programs has names, which may be links to folders that are not on the PATH.
: "${programs:?}"

mkdir root
mount -n -t tmpfs -o mode=755 tmpfs root
root=$(pwd -P)/root
show() {
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  if [ ! -e "$1" ] || [ "$1" -ef "$root$1" ]; then return; fi
  if [ -d "$1" ]; then mkdir -p "$root$1"; else mkdir -p "$root${1%/*}" && : >>"$root$1"; fi
  mount -n --rbind "$1" "$root$1"
}

# dockerd does not start without the control groups. While they are read-only, it can't start a container.
for path in /usr /bin /sbin /lib /lib64 /nix/store /etc/alternatives /etc/ld.so.cache /sys/fs/cgroup; do show "$path"; done
printf '%s\n' "$PATH" | tr : '\n' | sed -n '/^\/./p' | sort | while IFS= read -r path; do show "$path"; done
mkdir root/programs
for name in $programs; do
  found=$(command -v "$name") || continue
  program=$(readlink -f "$found")
  show "$program"
  ln -s "$program" "root/programs/$name"
  ldd "$program" 2>/dev/null | sed -n 's|^[^/]*\(/.*\) (0x.*|\1|p' | while IFS= read -r path; do show "$path"; done
done
cut -d ' ' -f 2 /proc/self/mounts | sed 's/\\040/ /g' | while IFS= read -r path; do
  # A mount that another one covers can't be changed, and need not be.
  case $path in "$root"/*) mount -n -o remount,bind,ro "$path" 2>/dev/null || [ ! -w "$path" ] || {
    echo "${path#"$root"} can't be made read-only" >&2
    exit 1
  } ;; esac
done

for device in null zero random urandom; do show "/dev/$device"; done
mkdir -p root/etc root/proc root/run root/tmp root/var root/machine "root$HOME"
ln -s /run root/var/run
echo '127.0.0.1 localhost' >root/etc/hosts
echo 'hosts: files' >root/etc/nsswitch.conf
printf '%s\n' 'root:x:0:0::/:/bin/sh' 'nobody:x:65534:65534::/:/bin/sh' >root/etc/passwd
# A user namespace gets no new /proc if parts of the old one are covered. It can't enter other processes through that.
mount -n -t proc proc root/proc 2>/dev/null || mount -n --rbind /proc root/proc
mount -n --bind . "root$HOME"
mount -n --bind memory "root$HOME/memory"
pivot_root root root/machine
cd "$HOME" || exit
PATH=/programs:$PATH
hash -r
umount -n -l /machine
