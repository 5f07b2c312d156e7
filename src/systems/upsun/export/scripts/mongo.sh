#!/bin/sh
# Dumps and loads one MongoDB database over the network. $config is the YAML with the password, for the tools.
: "${host:?}" "${port:?}" "${user=}" "${database:?}" "${config:?}"

connect() {
  [ -z "$user" ] || set -- "$@" --username="$user" --authenticationDatabase="$database" --config=/dev/fd/4
  { printf '%s\n' "$config" | "$@" --host="$host" --port="$port" 4<&0 <&5; } 5<&0
}
archive() { connect mongodump --archive --db="$database" --numParallelCollections=1 "$@"; }
# An archive begins with the version of the tool, and the definitions of all collections.
definitions() { archive | head -c 8000000 | tr '\0' '\n' | LC_ALL=C grep -a -e 'tool_version$' -e '^{.*"indexes":'; }
# mongodump reads the buckets of a time series, which can need a privilege of its own.
refused_series() {
  sed -n 's/.*"collectionName":"\([^"]*\)","type":"timeseries".*/\1/p' | while IFS= read -r name; do
    if { archive --collection="$name" </dev/null | head -c 1000000 >/dev/null; } 2>&1 | grep -q '(Unauthorized)'; then printf '%s\n' "$name"; fi
  done
}
# The tools can't report privileges, and print the names of the user's other databases only in their log.
list() {
  definitions >/dev/null || return
  printf 'admin\t0\t%s\n' "$database"
  { connect mongodump --archive -vvvv | head -c 1 >/dev/null; } 2>&1 | sed -n 's/.*found databases: //p' | tr -s ', ' '\n' |
    sed -E '/^(admin|config|local)$/d; s/^/other\t0\t/'
}
inspect() {
  found=$(definitions) || return
  case $found in *'"indexes":'*) ;; *) echo empty ;; esac
  printf '%s\n' "$found" | refused_series | sed 's/^/timeSeries\t/'
}
dump() {
  set -f
  IFS='
'
  for name in $(definitions 2>/dev/null | refused_series); do set -- "$@" "--excludeCollection=$name"; done
  archive "$@"
}
# Inserts an empty document into a collection of its own.
may_bypass_validation() {
  printf '\5\0\0\0\0' | connect mongorestore --db="$database" --collection=cluster_backup_probe --stopOnError --bypassDocumentValidation --dir=-
  allowed=$?
  drop cluster_backup_probe </dev/null
  return "$allowed"
}
# $1 is the name of the database in the dump. A validator can be newer than the documents.
load() {
  set -- --nsInclude="$1.*" --nsFrom="$1.*" --nsTo="$database.*"
  ! may_bypass_validation 2>/dev/null || set -- "$@" --bypassDocumentValidation
  connect mongorestore --archive --drop --stopOnError "$@"
}
# An app may have no shell for MongoDB. So mongorestore drops each collection, and then fails to create it again.
# The caller has to check the result.
drop() {
  empty=$(mktemp -d) || return
  : >"$empty/none.bson"
  echo '{"options": {"noSuchOption": true}}' >"$empty/none.metadata.json"
  for name; do connect mongorestore --drop --db="$database" --collection="$name" --dir="$empty/none.bson"; done
  rm -r "$empty"
}
