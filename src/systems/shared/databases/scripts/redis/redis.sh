#!/bin/sh
# The functions of Redis and Valkey, as databaseType.ts describes them. It needs serverFunctions.sh.
#
# The dump is the server's own RDB file, saved for this backup. "redis-cli --rdb" would wait for further replicas, and
# the server would end it if the backup is slow to read.

# From redis.ts: "redis" or "valkey", and the file next to this one.
: "${flavor:?}" "${copy_keys_lua:?}"
# Each call sets those that it needs.
: "${pid=}" "${as=}" "${hints=}" "${run=}" "${text=}" "${database=}" "${target=}" "${source_run=}"
: "${setting_appendonly=}" "${setting_databases=}" "${setting_modules=}"
# From serverFunctions.sh.
: "${newline:?}" "${server=}"

cli() { "$flavor-cli" ${account:+--user "$account"} "$address_option" "$address" ${port:+-p $port} "$@"; }
config() { cli config get "$1" | sed -n 2p; }
info() { cli info "$1" | tr -d '\r' | sed -n "s/^$2://p"; }
await_saves() { while cli info persistence | grep -Eq '^(rdb_bgsave|aof_rewrite)_(in_progress|scheduled):1'; do pause; done; }
pause() { sleep 0.1 2>/dev/null || sleep 1; }

connects() {
  unset REDISCLI_AUTH VALKEYCLI_AUTH account
  [ -z "$2" ] || export REDISCLI_AUTH="$2"
  [ "$1" = default ] || account=$1
  cli info server 2>/dev/null | grep -q '^process_id:' || return
  ! { cli acl dryrun "$1" bgsave; cli acl dryrun "$1" config get dir; } 2>/dev/null | grep -v '^NOPERM' | grep -q 'no permissions'
}
# Prints a user and a password for each that a configuration or an ACL file has.
logins_in() {
  $as cat "$1" 2>/dev/null | tr -d '\r' | sed -n -e 's/^ *requirepass  *\(.*[^ ]\) *$/default \1/p' \
    -e 's/^ *user  *\([^ ]*\) .* >\([^ ]*\).*/\1 \2/p' | sed -e 's/ "\(.*\)"$/ \1/' -e "s/ '\(.*\)'$/ \1/"
}
logins() {
  for name in REDIS_PASSWORD VALKEY_PASSWORD REDISCLI_AUTH VALKEYCLI_AUTH REDIS_HOST_PASSWORD; do
    printf 'default %s\n' "$(value_of $name)"
  done
  printf '%s\n' "$REDIS_ARGS $VALKEY_EXTRA_FLAGS" | sed -n 's/.*--requirepass  *\([^ ]*\).*/default \1/p'
  printf '%s\n' "$hints" | tr '\t' '\n' | while read -r kind value; do
    case $kind in
      password) printf 'default %s\n' "$value" ;;
      variable) printf 'default %s\n' "$(value_of "$value")" ;;
      file) printf 'default %s\n' "$(cat "$value" 2>/dev/null)" ;;
      config) logins_in "$value" ;;
    esac
  done
  for file in "/usr/local/etc/$flavor"/* "/etc/$flavor"/* "/etc/$flavor.conf" "/opt/bitnami/$flavor/etc/$flavor.conf"; do
    logins_in "$file"
  done
}
login() {
  if have valkey-server; then [ "$flavor" = valkey ]; else [ "$flavor" = redis ]; fi || { say skip ''; exit; }
  # The server has replaced its arguments with its address: "redis-server *:6379".
  title=$(tr '\0' ' ' <"/proc/$pid/cmdline")
  case $title in *sentinel*) say skip ''; exit ;; esac
  needs "$flavor-cli"
  address=$(printf %s "$title" | sed -n 's/^[^ ]* -\{0,1\}\([^ ]*:[^ ]*\).*/\1/p')
  address_option=-h port=${address##*:} address=${address%:*}
  case $address in unixsocket) address_option=-s address=$port port= ;; '' | '*' | 0.0.0.0) address=127.0.0.1 ;; esac
  set -- default ''
  found=$(logins)
  while [ -n "$found" ]; do
    line=${found%%"$newline"*}
    found=${found#"$line"}; found=${found#"$newline"}
    set -- "$@" "${line%% *}" "${line#* }"
  done
  try_logins "$@" || return
  data=$(config dir)
}
describe() {
  [ -n "$data" ] || { say problem 'It does not allow the command CONFIG.'; return; }
  say folder "$data"
  setting_rdb=$(config dbfilename) setting_log=$(config appendfilename) setting_logs=$(config appenddirname)
  appendonly=$(config appendonly)
  [ -n "$(config save)" ] || [ "$appendonly" = yes ] || say skip ''
  [ "$(info replication role)" = master ] || say problem 'It is a replica, which gets its data from its primary.'
  [ "$(info cluster cluster_enabled)" != 1 ] || say problem 'It is a member of a cluster.'
  [ "$(info persistence loading)" = 0 ] || say problem 'It was still loading its data.'
  cli command info bgsave | grep -q . || say problem 'It does not allow the command BGSAVE.'
  case $(config rdbcompression) in yes | no | lzf) ;; *) say problem 'It compresses its whole RDB file.' ;; esac
  say version "$(info server "${flavor}_version")"
  say setting.rdb "$setting_rdb"; say setting.log "$setting_log"; say setting.logs "$setting_logs"
  say setting.appendonly "$appendonly"; say setting.databases "$(config databases)"
  cli module list | sed -n '/^path$/{n;p;}' | while read -r path; do say setting.modules "$path"; done
  data_files
}
# A save that was already running may lack what was written since.
dump() {
  until await_saves; answer=$(cli bgsave); [ "$answer" = 'Background saving started' ]; do
    case $answer in *'in progress'* | *'child process'*) pause ;; *) fail "BGSAVE has failed: $answer" ;; esac
  done
  while [ "$(info persistence rdb_bgsave_in_progress)" = 1 ]; do pause; done
  [ "$(info persistence rdb_last_bgsave_status)" = ok ] || fail 'The server could not save its data. Its log says why.'
  $as cat "$data/$(config dbfilename)"
}

data_files() {
  for name in "$setting_rdb" "${setting_log:-appendonly.aof}" "${setting_logs:-appendonlydir}" 'temp-*.rdb' 'temp-*.aof'; do
    say file "$name"
  done
}
enter() { unset REDISCLI_AUTH VALKEYCLI_AUTH; account='' port='' address_option=-s address=$run/socket; }
is_ready() { [ "$(cli ping)" = PONG ]; }
run_server() {
  choose_port
  set -- --port "$port" --bind 127.0.0.1 --unixsocket "$run/socket" --dir "$data" --save '' --databases "$setting_databases" \
    --dbfilename "$setting_rdb" ${setting_log:+--appendfilename "$setting_log"} ${setting_logs:+--appenddirname "$setting_logs"} "$@"
  for module in $setting_modules; do [ ! -e "$module" ] || set -- "$@" --loadmodule "$module"; done
  enter
  in_background "$flavor-server" "$@"
  wait_for "$server" is_ready
}
create() { :; }
# The log may have been turned on since the backup.
start() {
  for log in "$data/${setting_logs:-appendonlydir}"/* "$data/${setting_log:-appendonly.aof}"; do
    [ -e "$log" ] || continue
    # shellcheck disable=SC3013 # dash and BusyBox have -nt.
    if [ "$setting_appendonly" = yes ] || [ ! -e "$data/$setting_rdb" ] || [ "$log" -nt "$data/$setting_rdb" ]; then
      set -- --appendonly yes
    fi
  done
  run_server "$@"
}
load() { cat >"$data/$setting_rdb" && run_server; }
tables() { enter; peek; }
peek() { cli info keyspace | sed -n 's/^db\([0-9]*\):keys=\([0-9]*\).*/\1	keys	\2/p'; }
check() {
  [ ! -e "$data/$setting_rdb" ] || "$flavor-check-rdb" "$data/$setting_rdb" >"$run/checked" 2>&1 || fail_with_log "$run/checked"
}
# Only the format for people tells an error from a text.
query() {
  enter
  output=$(printf '%s\n' "select ${database:-0}" "$text" | cli --no-raw) || return
  printf '%s\n' "$output" | grep '^(error) ' >&2 && return 1
  printf '%s\n' "$output" | sed -e 1d -e 's/^(integer) //' -e 's/^(nil)$//' -e 's/^(empty .*)$//' -e 's/^"\(.*\)"$/\1/'
}
client() { exec "$flavor-cli" -s "$run/socket" -n "${database:-0}"; }
copy() {
  enter
  [ "$(cli select "$target")" = OK ] || fail "The name of a database is a number below $setting_databases."
  [ "$(cli -n "$target" flushdb)" = OK ] || fail "The database $target can't be emptied."
  address=$source_run/socket
  answer=$(cli -n "$database" eval "$copy_keys_lua" 0 "$(cat "$run/port")" "$target")
  [ "$answer" = copied ] || fail "$answer"
}
# A server with the append-only log ignores the RDB file, and starts empty without a log. So it gets both.
stop() {
  enter
  cli config set appendonly yes >/dev/null
  await_saves
  [ "$(info persistence aof_enabled) $(info persistence aof_last_bgrewrite_status) $(cli save)" = '1 ok OK' ] || fail_with_log
  end_server
}
