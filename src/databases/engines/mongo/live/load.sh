#!/bin/sh
# Loads archives from the input into collections whose names begin with $prefix. These get their real names only if
# the word "complete" follows. With $is_saved, it then waits for the safety backup. It needs tools.sh and load.script.js.
# $archives has three words for each archive: its bytes, its new name or none for a database, and options.
# The next $checksum_bytes bytes are for checksums.script.js.
# $copied_collections has the same for each collection that can't be renamed, and is copied to its place instead.
: "${database:?}" "${staging:?}" "${load_id:?}" "${archives:?}" "${request:?}" "${copied_collections=}" "${is_trial=}" "${needs_shell=}" "${is_saved=}"
: "${checksum_bytes:?}"
# This time is compared with the start of the server, so the caller's clock would not do.
prefix=$staging$(date +%s)000_${load_id}_
export PREFIX="$prefix" REQUEST="$request"

# Loads an archive under the name $1, in which $name$ is the old name, with the options $2.
restore_as() {
  # shellcheck disable=SC2016,SC2086 # mongorestore has variables of its own, and $2 is a list.
  said=$(tool mongorestore --archive=/dev/fd/5 --maintainInsertionOrder --stopOnError $2 \
    --nsFrom='$db$.$name$' --nsTo="$database.$1" \
    --nsFrom='$db$.system.buckets.$name$' --nsTo="$database.system.buckets.$1" 2>&1) && return
  # The rest of such a line has the values of a document.
  printf '%s\n' "$said" | tail -n 2 | cut -f 2- | sed -e '/document(s) restored/d' -e 's/ dup key.*//' -e 's/\(failed validation\).*/\1/' >&2
  return 1
}

# Without a shell, mongorestore drops a collection, and then fails to create it again.
drop_without_shell() {
  empty=$(mktemp -d) || return
  : >"$empty/none.bson"
  echo '{"options": {"noSuchOption": true}}' >"$empty/none.metadata.json"
  tool mongorestore --drop --db="$database" --collection="$1" --dir="$empty/none.bson"
  rm -r "$empty"
}
# shellcheck disable=SC2120 # It sets its own arguments.
clean_up() {
  if has_shell; then evaluate 'finish()'; return; fi
  eval "set -- $archives"
  while [ $# -gt 0 ]; do
    drop_without_shell "$prefix$2" 2>/dev/null
    shift 3
  done
}
give_up() { clean_up >/dev/null 2>&1; fail "$1"; }

if ! has_shell; then
  [ -z "$needs_shell" ] || fail "$needs_shell Nothing was changed."
  copied_collections=$archives
fi
trap '' HUP PIPE
eval "set -- $archives"
while [ $# -gt 0 ]; do
  first_bytes "$1" | restore_as "$prefix${2:-\$name\$}" "$3" || give_up 'Nothing was changed.'
  shift 3
done
checksums=$(first_bytes "$checksum_bytes")
[ "$(cat)" = complete ] || give_up 'The data did not arrive completely. Nothing was changed.'
if [ -n "$checksums" ] && has_shell; then
  printf %s "$checksums" | evaluate 'requireValues()' 5<&0 >/dev/null ||
    give_up 'Nothing was changed. Restore the files of its server instead.'
fi

if [ -n "$is_saved" ]; then
  summary=$(evaluate 'holdWriters()') || exit
  SUMMARY=$(printf '%s\n' "$summary" | sed -n 's/^summary	//p')
  export SUMMARY
  say held yes
  wait_for_save true || give_up 'The safety backup was not made. Nothing was changed.'
fi

# The shell is slow to start, so one call does all that it can.
if [ -n "$is_trial" ]; then evaluate 'try { sayDuplicates() } finally { dropStaged() }'; exit; fi
if [ -z "$copied_collections" ]; then evaluate 'commit(); finish()'; exit; fi
filled=$(! has_shell || evaluate 'commit()') || exit
eval "set -- $copied_collections"
while [ $# -gt 0 ]; do
  # No name contains a dollar sign.
  case $filled in *"\$$2\$"*) shift 3; continue ;; esac
  has_shell || ! has_collection "$2" || give_up "$2 exists now. Plan the restore again."
  archive "$prefix$2" 2>/dev/null | restore_as "$2" "$3" || give_up "$2 is half restored."
  shift 3
done
clean_up
