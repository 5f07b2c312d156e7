#!/bin/sh
# Says "data" with the ID of each process in $pids that serves one of the files in $data_files, and with that file's name.
# It skips the programs in $known_programs. It needs functions.sh.
: "${pids=}" "${data_files=}" "${known_programs=}" "${as=}"

# A server claims its data with a lock, or with shared memory. A program that only copies the files does neither.
claimants() {
  while read -r _ _ _ kind owner _; do [ "$kind" != WRITE ] || echo "$owner"; done </proc/locks
  while read -r _ _ _ _ owner _; do echo "$owner"; done </proc/sysvipc/shm
}
# It has the file open, or the file is in its working folder and begins with its ID.
serves() {
  printf '%s\n' "$open_files" | grep -q "/$1\$" || [ "$($as head -n 1 "/proc/$pid/cwd/$1")" = "$pid" ]
}

for pid in $(claimants 2>/dev/null | sort -u); do (
  case "$pids " in *" $pid "*) ;; *) exit ;; esac
  read -r program <"/proc/$pid/comm"
  case " $known_programs " in *" $program "*) exit ;; esac
  find_user
  open_files=$($as ls -l "/proc/$pid/fd")
  for file in $data_files; do
    ! serves "$file" || say data "$pid	$file"
  done
) 2>/dev/null; done
