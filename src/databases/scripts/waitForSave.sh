#!/bin/sh
# For a script that holds the writers of what it replaces, as hold.ts describes. It needs functions.sh.

# A caller can vanish without an end of the input.
next_word() {
  # shellcheck disable=SC2016 # The other shell expands it.
  set -- sh -c 'read -r word && echo "$word"'
  if have timeout; then timeout 60 "$@"; else "$@"; fi <&8
}

# Succeeds once the caller has made the safety backup. Until then, it runs the given command about each second.
# Call it after the counted input has been read.
wait_for_save() {
  while word=$(next_word) && [ -z "$word" ]; do "$@" || return; done
  [ "$word" = saved ]
}
