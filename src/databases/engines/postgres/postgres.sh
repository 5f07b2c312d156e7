#!/bin/sh
# The functions of PostgreSQL, as databaseType.ts describes them. It needs functions.sh and nameUser.sh.
#
# The dump is what pg_dumpall prints, except that it loads into any server: existing roles are no error, each database
# replaces its namesake, and tables go to the default tablespace. Extensions keep their versions.

# From postgres.ts: the lines that its scanner looks for, and the files next to this one.
: "${database_line:?}" "${last_line:?}"
: "${describe_sql:?}" "${trusts_public_sql:?}" "${count_rows_sql:?}" "${prepare_copy_sql:?}" "${extension_versions_sql:?}"
# Each call sets those that it needs.
: "${pid=}" "${as=}" "${run=}" "${lenient=}" "${text=}" "${database=}" "${target=}" "${source_run=}" "${is_scratch=}"
: "${setting_superuser=}" "${setting_encoding=}" "${setting_collate=}" "${setting_ctype=}" "${setting_checksums=}"
: "${setting_libraries=}" "${setting_conf=}" "${setting_segment=}"

sql() { $as psql -XAtqw -F '	' -v ON_ERROR_STOP=1 "$@"; }
each_database() {
  names=$(sql -c "SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2 ORDER BY 1") || return
  printf '%s\n' "$names" | while IFS= read -r name; do
    # shellcheck disable=SC2030 # It is meant only for this command.
    (export PGDATABASE="$name"; "$@" </dev/null) || exit
  done
}
# shellcheck disable=SC2016 # $role$ is a quote of SQL.
any_role() { sed 's/^CREATE ROLE .*;$/DO $role$ BEGIN & EXCEPTION WHEN duplicate_object THEN END $role$;/'; }
empty_path="SELECT pg_catalog.set_config('search_path', '', false);"
# Only these encodings can always be converted. Any other database is dumped in its own.
choose_encoding() {
  encoding=$(sql -c 'SHOW server_encoding' </dev/null) || return
  case $encoding in LATIN[1259] | LATIN10 | ISO_8859_5 | KOI8?) ;; *) PGCLIENTENCODING=$encoding ;; esac
}
reset_client() {
  unset PGHOSTADDR PGSERVICE PGSSLMODE PGCLIENTENCODING
  # shellcheck disable=SC2031 # This is not the value of each_database.
  export PGDATABASE=template1 PGCLIENTENCODING=UTF8 PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0'
  # A server refuses a setting that its version lacks.
  for limit in $(postgres --describe-config 2>/dev/null | cut -f 1 | grep -E '^(idle_.*session|transaction)_timeout$'); do
    PGOPTIONS="$PGOPTIONS -c $limit=0"
  done
}

connects() {
  export PGUSER="$1" PGPASSWORD="$2"
  [ "$(sql -c 'SHOW is_superuser' 2>/dev/null)" = on ]
}
login() {
  data=$($as readlink "/proc/$pid/cwd" 2>/dev/null) || data=$PGDATA
  reset_client
  PGPORT=$($as sed -n 4p "$data/postmaster.pid")
  PGHOST=$($as sed -n 5p "$data/postmaster.pid")
  export PGCONNECT_TIMEOUT=20 PGPORT PGHOST
  [ -n "$PGHOST" ] || PGHOST=127.0.0.1
  user=$(value_of POSTGRESQL_USERNAME POSTGRES_USER POSTGRESQL_USER)
  password=$(value_of POSTGRESQL_PASSWORD POSTGRES_PASSWORD)
  admin=$(value_of POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD)
  own_user=$PGUSER own_password=$PGPASSWORD
  set -- "${user:-postgres}" "$password" postgres "${admin:-$password}"
  [ -z "$own_user" ] || set -- "$@" "$own_user" "$own_password"
  try_logins "$@" supabase_admin "$password" && return
  # Where the socket asks for the user of the machine, the network asks for a password.
  PGHOST=127.0.0.1
  try_logins "$@"
}
has_operator() { $as test -e "$data/patroni.dynamic.json" || [ -e /controller/manager ]; }
describe() {
  say folder "$data"
  [ -z "$PGDATA" ] || [ "$($as readlink -f "$PGDATA")" != "$data" ] || say folderVariable PGDATA
  if has_operator; then
    say problem 'An operator manages this server, and would not accept a data folder that was loaded from a dump.'
  fi
  data_files
  # shellcheck disable=SC2016 # The inner shell expands them.
  $as sh -c 'for link in "$0/pg_wal" "$0/pg_xlog" "$0"/pg_tblspc/*; do
    [ ! -L "$link" ] || printf "linked\t%s\n" "$(readlink -f "$link")"
  done' "$data"
  printf '%s\n' "$describe_sql" | sql
}
# Puts its line of $versions before each extension. With $trusts_public, it keeps the usual search path, on which functions in
# indexes and constraints often count. That is safe if all of them are a superuser's.
edit_head() {
  while IFS= read -r line; do
    [ "$trusts_public $line" != "t $empty_path" ] || line='SET search_path = public;'
    case $line in 'CREATE EXTENSION '*)
      printf '%s\n' "$versions" | grep -F -e "${line%;} VERSION "
      versions=$(printf '%s\n' "$versions" | grep -Fv -e "${line%;} VERSION ") ;;
    esac
    printf '%s\n' "$line"
    case $line in
      '-- Name: '*'; Type: DATABASE'* | '-- Name: DATABASE '*) ;;
      '-- Name: '*) [ -n "$versions" ] || break ;;
      '-- Data for '*) break ;;
    esac
  done
  cat
}
dump_database() {
  printf '%s\n' "$database_line$PGDATABASE"
  if [ "$PGDATABASE" = template1 ]; then printf '%s\n' '\connect postgres'; else printf '%s\n' '\connect template1'; fi
  run_pg_dump --create --clean --if-exists
}
run_pg_dump() {
  set -- pg_dump -w --no-tablespaces "$@"
  trusts_public=$(sql -c "$trusts_public_sql") || return
  versions=$(sql -c "$extension_versions_sql") || return
  choose_encoding || return
  [ "$trusts_public" = t ] || [ -n "$versions" ] || { $as "$@"; return; }
  { code=$({ { $as "$@"; echo $? >&3; } | edit_head >&4; } 3>&1); } 4>&1
  [ "$code" = 0 ]
}
dump() {
  roles=$($as pg_dumpall -w --roles-only -l template1) || return
  printf '%s\n' "$roles" | any_role
  each_database dump_database && echo "$last_line"
}

data_files() {
  for name in base global pg_clog pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_replslot pg_serial \
    pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact pg_xlog PG_VERSION \
    postmaster.pid postmaster.opts current_logfiles 'backup_label*' 'tablespace_map*' cluster-backup.new; do
    say file "$name"
  done
}
enter() {
  reset_client
  export PGHOST="$run" PGPORT=5432 PGUSER="$setting_superuser"
  name_user
}
accepts_settings() { postgres -C port -D "$data" -c config_file="$1" </dev/null >/dev/null 2>&1; }
# Another version or image may refuse some of the real server's settings.
write_settings() {
  printf '%s\n' "$setting_conf" >"$run/postgresql.conf"
  accepts_settings "$run/postgresql.conf" && return
  printf '%s\n' "$setting_conf" | while IFS= read -r line; do
    printf '%s\n' "$line" >"$run/line.conf"
    ! accepts_settings "$run/line.conf" || cat "$run/line.conf"
  done >"$run/postgresql.conf"
}
# The arguments win over what ALTER SYSTEM has stored, which may need files, memory or replicas that are not here.
run_server() {
  write_settings
  # The workers of extensions and subscriptions would run jobs, and keep databases in use. A replica needs its primary's number.
  [ -e "$data/standby.signal" ] || [ -e "$data/recovery.signal" ] || set -- -c max_worker_processes=0 "$@"
  echo 'local all all trust' >"$run/hba.conf"
  : >"$run/ident.conf"
  chmod u+rwx,g-w,o-rwx "$data"
  rm -f "$data/postmaster.pid"
  postgres -D "$data" -c config_file="$run/postgresql.conf" -c data_directory="$data" -c hba_file="$run/hba.conf" \
    -c ident_file="$run/ident.conf" -k "$run" -p 5432 -h '' -c ssl=off -c logging_collector=off -c autovacuum=off \
    -c synchronous_standby_names= -c shared_buffers=128MB -c huge_pages=off -c dynamic_shared_memory_type=sysv \
    -c shared_preload_libraries="$setting_libraries" -c cron.launch_active_jobs=off -c timescaledb.restoring=on \
    -c lc_messages=C "$@" </dev/null >"$run/log" 2>&1 &
  echo $! >"$run/pid"
  wait_for $! pg_isready
}
# The user's own files with settings are kept, but no server starts with a setting that its version has removed.
disable_unknown_settings() {
  LC_ALL=C postgres -C port -D "$data" 2>&1 </dev/null |
    sed -n 's/.*unrecognized configuration parameter ".*" in file "\(.*\)" line \([0-9]*\)$/\2 \1/p' |
    while read -r number file; do
      case $file in "$data"/*) sed -i "${number}s/^/# Unknown to this version: /" "$file" ;; esac
    done
}
create() {
  enter
  new=$data/cluster-backup.new
  [ "$setting_checksums" = on ] && set -- --data-checksums
  # The kept postgresql.conf has a min_wal_size for this size, and no server starts if that is less than two segments.
  [ -z "$setting_segment" ] || set -- "$@" --wal-segsize="$setting_segment"
  initdb -D "$new" -N -A trust -U "$setting_superuser" -E "$setting_encoding" --locale=C \
    --lc-collate="$setting_collate" --lc-ctype="$setting_ctype" "$@" >/dev/null || return
  # An image adds this line only at its own first start.
  echo 'host all all all md5' >>"$new/pg_hba.conf"
  for file in "$new"/*; do [ -e "$data/${file##*/}" ] || mv "$file" "$data/" || return; done
  rm -rf "$new"
  disable_unknown_settings
  : >"$run/unsynced"
  run_server -c fsync=off -c full_page_writes=off -c archive_mode=off -c maintenance_work_mem=128MB
}
# The log stays as complete as any setting needs it, and waits for the real server to archive it.
start() {
  enter
  # A recovery would first write all files to the disk.
  [ -z "$is_scratch" ] || set -- -c fsync=off
  run_server -c wal_level=logical -c max_wal_senders=10 -c max_replication_slots=100 -c max_prepared_transactions=100 \
    -c archive_mode=on -c archive_command= "$@"
}
load() {
  enter
  if [ -z "$lenient" ]; then sql >/dev/null; return; fi
  if [ "$lenient" = verbatim ]; then new_path='&'; else new_path='SET search_path = public;'; fi
  LC_ALL=C sed -e '/^COPY .* FROM stdin;$/,/^\\\.$/b' -e "s/^$empty_path\$/$new_path/" |
    psql -Xqw >/dev/null 2>"$run/errors" || { cat "$run/errors" >&2; return 1; }
  ! grep -E 'ERROR|FATAL' "$run/errors" >&2 || :
}
count_rows() {
  choose_encoding || return
  printf '%s\n' "$count_rows_sql" | sql
}
tables() { enter; each_database count_rows; }
check() {
  enter
  if have pg_amcheck && [ -n "$(sql -c "SELECT 1 FROM pg_available_extensions WHERE name = 'amcheck'")" ]; then
    pg_amcheck -w --all --install-missing --heapallindexed >&2
  else
    each_database pg_dump -w >/dev/null
  fi
}
query() { enter; PGDATABASE=${database:-postgres}; printf '%s\n' "$text" | sql; }
client() { enter; PGDATABASE=${database:-postgres}; exec psql -X -v ON_ERROR_STOP=1; }
# A database with a subscription can't be dropped. The slot on the publisher stays, for the subscription in the dump.
drop_subscriptions() {
  PGDATABASE=$target psql -XAtqw -c 'SELECT FROM pg_subscription' >/dev/null 2>&1 || return 0
  PGDATABASE=$target psql -Xqw -v ON_ERROR_STOP=1 <<'SQL'
SELECT format('ALTER SUBSCRIPTION %I DISABLE', subname), format('ALTER SUBSCRIPTION %I SET (slot_name = NONE)', subname),
  format('DROP SUBSCRIPTION %I', subname) FROM pg_subscription, pg_database d WHERE subdbid = d.oid AND datname = current_database() \gexec
SQL
}
copy() {
  enter
  if [ "$database" = template1 ] || [ "$target" = template1 ]; then fail 'template1 is restored only with its server.'; fi
  roles=$(printf '%s\n' "$prepare_copy_sql" | sql -h "$source_run" -v name="$database" -v target="$target") &&
    printf '%s\n' "$roles" | sql && drop_subscriptions || return
  { (PGDATABASE=$target PGHOST=$source_run; run_pg_dump --create --clean --if-exists) && : >"$run/copied"; } | sql >/dev/null &&
    rm "$run/copied"
}
stop() {
  enter
  pg_ctl stop -s -D "$data" -m fast -t 86400 || return
  [ ! -e "$run/unsynced" ] || initdb --sync-only -D "$data" >/dev/null
}
