#!/bin/sh
# The functions of Redis and Valkey for askServer.sh. It needs redis.sh.

is_starting() { cli ping 2>&1 | grep -q LOADING; }
ask() {
  if is_starting; then say starting ''; return; fi
  if [ "$(info replication role)" = slave ]; then
    say role replica
    [ "$(info replication master_sync_in_progress)" != 1 ] || say starting ''
    [ "$(info replication master_link_status)" = up ] || say detached 'It is a replica, and is not connected to its primary.'
    return
  fi
  replicas=$(info replication connected_slaves)
  say role primary
  say replicas "$replicas"
  say resyncs ''
  # The server reports this number only if it needs replicas.
  [ "$(info replication min_slaves_good_slaves) $replicas" != '0 0' ] ||
    say no 'It refuses writes, because no replica is connected. Start its replicas, or set min-replicas-to-write to 0.'
}
