#!/bin/sh
# Loads a dump from standard input into the folder $data, for a restore without this program. It keeps the files of an
# existing server, and can be repeated. With $IGNORE_ERRORS, it continues after errors.
# It needs functions.sh and the type's script, and must run as the server's user.
#
# With $has_live_files, the backup also has files that were read while they changed. Only the user knows whether $data
# has those, so $REPLACE must be yes or no.
: "${data=}" "${has_live_files=}"

# The mark tells the files of an interrupted load from those of a real server.
mark=$data/cluster-backup.unfinished
if [ ! -e "$mark" ] && data_files | while read -r _ pattern; do
  # shellcheck disable=SC2086 # It is a pattern, which the empty IFS keeps in one piece.
  (IFS=; ls -d -- "$data"/$pattern 2>/dev/null)
done | grep -q .; then
  case $has_live_files/$REPLACE in
    yes/yes) ;;
    yes/no | /*) echo "Kept: $data"; exit ;;
    *) fail "If the files in $data come from this backup, they may be damaged. Run 'export REPLACE=yes' to replace them with the dump, or 'export REPLACE=no' to keep them. Then repeat this step." ;;
  esac
fi
# shellcheck disable=SC2034 # The functions read them.
run=/tmp/cluster-backup-$$ lenient=$IGNORE_ERRORS is_final=yes
use_run_folder
: >"$mark" && delete_data_files && create </dev/null && load && { ! have fill_unlogged || fill_unlogged || :; } &&
  stop && rm "$mark" && echo "Loaded: $data"
