#!/bin/sh
# Lets restic read the data when a line arrives. restic waits until the named pipe $gate is closed.
# It prints $ready when restic waits, and $flushed before restic goes on. It needs flush.sh.
: "${gate:?}" "${ready:?}" "${flushed:?}"

mkfifo "$gate" 2>/dev/null
exec 3>"$gate"
rm "$gate"
echo "$ready" >&2
read -r _ && flush && echo "$flushed" >&2
