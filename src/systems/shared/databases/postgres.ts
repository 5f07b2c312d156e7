import type { DatabaseType, DumpScanner } from './databaseType';
import { lineScanner } from './lines';
import type { Table } from './record';
import { $ } from './scripts';

const DATABASE_LINE = '-- cluster-backup database: ';
const LAST_LINE = '-- cluster-backup: the dump is complete';

/*
 * The dump is what pg_dumpall prints, except that it loads into any server: existing roles are no error, each database
 * replaces its namesake, and tables go to the default tablespace.
 */
const script = String.raw`
sql() { $as psql -XAtqw -F '	' -v ON_ERROR_STOP=1 "$@"; }
each_database() {
  names=$(sql -c "SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2 ORDER BY 1") || return
  printf '%s\n' "$names" | while IFS= read -r name; do
    (export PGDATABASE="$name"; "$@" </dev/null) || exit
  done
}
any_role() { sed 's/^CREATE ROLE .*;$/DO $role$ BEGIN & EXCEPTION WHEN duplicate_object THEN END $role$;/'; }
empty_path="SELECT pg_catalog.set_config('search_path', '', false);"
# Only these encodings can always be converted. Any other database is dumped in its own.
choose_encoding() {
  encoding=$(sql -c 'SHOW server_encoding' </dev/null) || return
  case $encoding in LATIN[1259] | LATIN10 | ISO_8859_5 | KOI8?) ;; *) PGCLIENTENCODING=$encoding ;; esac
}
reset_client() {
  unset PGHOSTADDR PGSERVICE PGSSLMODE PGCLIENTENCODING
  export PGDATABASE=template1 PGCLIENTENCODING=UTF8 PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0'
}

connects() {
  export PGUSER="$1" PGPASSWORD="$2"
  [ "$(sql -c 'SHOW is_superuser' 2>/dev/null)" = on ]
}
login() {
  data=$($as readlink /proc/$pid/cwd 2>/dev/null) || data=$PGDATA
  reset_client
  export PGCONNECT_TIMEOUT=20 PGPORT="$($as sed -n 4p "$data/postmaster.pid")" PGHOST="$($as sed -n 5p "$data/postmaster.pid")"
  [ -n "$PGHOST" ] || PGHOST=127.0.0.1
  user=$(value_of POSTGRESQL_USERNAME POSTGRES_USER POSTGRESQL_USER)
  password=$(value_of POSTGRESQL_PASSWORD POSTGRES_PASSWORD)
  admin=$(value_of POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD)
  own_user=$PGUSER own_password=$PGPASSWORD
  set -- "${$}{user:-postgres}" "$password" postgres "${$}{admin:-$password}"
  [ -z "$own_user" ] || set -- "$@" "$own_user" "$own_password"
  try_logins "$@" supabase_admin "$password" && return
  # Where the socket asks for the user of the machine, the network asks for a password.
  PGHOST=127.0.0.1
  try_logins "$@"
}
describe() {
  say folder "$data"
  [ -z "$PGDATA" ] || [ "$($as readlink -f "$PGDATA")" != "$data" ] || say folderVariable PGDATA
  if $as test -e "$data/patroni.dynamic.json" || [ -e /controller/manager ]; then
    say problem 'An operator manages this server, and would not accept a data folder that was loaded from a dump.'
  fi
  data_files
  $as sh -c 'for link in "$0/pg_wal" "$0/pg_xlog" "$0"/pg_tblspc/*; do
    [ ! -L "$link" ] || printf "linked\t%s\n" "$(readlink -f "$link")"
  done' "$data"
  sql <<'SQL'
SELECT 'problem', 'It is a replica, which gets its data from its primary.' WHERE pg_is_in_recovery();
SELECT 'problem', 'A database other than template0 allows no connections.'
  FROM pg_database WHERE NOT datallowconn AND datname <> 'template0' AND datconnlimit <> -2;
SELECT 'problem', 'Its first superuser may not log in.' FROM pg_roles WHERE oid = 10 AND NOT (rolcanlogin AND rolsuper);
SELECT 'version', split_part(current_setting('server_version'), ' ', 1);
SELECT 'setting.superuser', rolname FROM pg_roles WHERE oid = 10;
SELECT unnest(ARRAY['setting.encoding', 'setting.collate', 'setting.ctype']),
  unnest(ARRAY[pg_encoding_to_char(encoding), datcollate, datctype]::text[]) FROM pg_database WHERE datname = 'template0';
SELECT 'setting.checksums', current_setting('data_checksums');
SELECT 'setting.libraries', current_setting('shared_preload_libraries');
SELECT 'setting.conf', format('%s = ''%s''', name, replace(replace(setting, E'\\', E'\\\\'), '''', ''''''))
  FROM pg_settings WHERE source IN ('configuration file', 'command line') AND name !~* 'password|secret|token'
  AND (name LIKE '%.%' OR name IN ('max_locks_per_transaction', 'dynamic_library_path', 'extension_control_path'));
SQL
}
# Functions in indexes and constraints often count on the usual search path. That is safe if all of them are a superuser's.
with_public() {
  while IFS= read -r line; do
    [ "$line" != "$empty_path" ] || line='SET search_path = public;'
    printf '%s\n' "$line"
    case $line in
      '-- Name: '*'; Type: DATABASE'* | '-- Name: DATABASE '*) ;;
      '-- Name: '* | '-- Data for '*) break ;;
    esac
  done
  cat
}
dump_database() {
  printf '%s\n' "${DATABASE_LINE}$PGDATABASE"
  if [ "$PGDATABASE" = template1 ]; then printf '%s\n' '\connect postgres'; else printf '%s\n' '\connect template1'; fi
  set -- pg_dump -w --create --clean --if-exists --no-tablespaces
  trusts_public=$(sql -c "SELECT bool_and(rolsuper) FROM pg_roles r, (SELECT proowner, pronamespace FROM pg_proc UNION
    SELECT oprowner, oprnamespace FROM pg_operator) o, pg_namespace n WHERE (r.oid, n.oid, nspname) = (proowner, pronamespace, 'public')") || return
  choose_encoding || return
  [ "$trusts_public" = t ] || { $as "$@"; return; }
  { code=$({ { $as "$@"; echo $? >&3; } | with_public >&4; } 3>&1); } 4>&1
  [ "$code" = 0 ]
}
dump() {
  roles=$($as pg_dumpall -w --roles-only -l template1) || return
  printf '%s\n' "$roles" | any_role
  each_database dump_database && echo '${LAST_LINE}'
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
  id -un >/dev/null 2>&1 && return
  for library in /usr/lib/libnss_wrapper.so /usr/lib/*/libnss_wrapper.so /opt/bitnami/common/lib/libnss_wrapper.so; do
    [ -e "$library" ] || continue
    echo "postgres:x:$(id -u):$(id -g)::$run:/bin/sh" >"$run/passwd"
    echo "postgres:x:$(id -g):" >"$run/group"
    export LD_PRELOAD="$library" NSS_WRAPPER_PASSWD="$run/passwd" NSS_WRAPPER_GROUP="$run/group"
  done
}
# The arguments win over what ALTER SYSTEM has stored, which may need files, memory or replicas that are not here.
run_server() {
  printf '%s\n' "$setting_conf" >"$run/postgresql.conf"
  echo 'local all all trust' >"$run/hba.conf"
  : >"$run/ident.conf"
  chmod u+rwx,g-w,o-rwx "$data"
  rm -f "$data/postmaster.pid"
  postgres -D "$data" -c config_file="$run/postgresql.conf" -c data_directory="$data" -c hba_file="$run/hba.conf" \
    -c ident_file="$run/ident.conf" -k "$run" -p 5432 -h '' -c ssl=off -c logging_collector=off -c autovacuum=off \
    -c synchronous_standby_names= -c shared_buffers=128MB -c huge_pages=off -c dynamic_shared_memory_type=sysv \
    -c shared_preload_libraries="$setting_libraries" -c cron.launch_active_jobs=off -c timescaledb.restoring=on \
    "$@" </dev/null >"$run/log" 2>&1 &
  echo $! >"$run/pid"
  wait_for $! pg_isready
}
create() {
  enter
  new=$data/cluster-backup.new
  [ "$setting_checksums" = on ] && set -- --data-checksums
  initdb -D "$new" -N -A trust -U "$setting_superuser" -E "$setting_encoding" --locale=C \
    --lc-collate="$setting_collate" --lc-ctype="$setting_ctype" "$@" >/dev/null || return
  # An image adds this line only at its own first start.
  echo 'host all all all md5' >>"$new/pg_hba.conf"
  for file in "$new"/*; do [ -e "$data/${$}{file##*/}" ] || mv "$file" "$data/" || return; done
  rm -rf "$new"
  : >"$run/unsynced"
  run_server -c fsync=off -c full_page_writes=off -c archive_mode=off -c maintenance_work_mem=128MB
}
# The log stays as complete as any setting needs it, and waits for the real server to archive it.
start() {
  enter
  run_server -c wal_level=logical -c max_wal_senders=10 -c max_replication_slots=100 -c max_prepared_transactions=100 \
    -c archive_mode=on -c archive_command=
}
load() {
  enter
  if [ -z "$lenient" ]; then sql >/dev/null; return; fi
  LC_ALL=C sed -e '/^COPY .* FROM stdin;$/,/^\\\.$/b' -e "s/^$empty_path\$/SET search_path = public;/" |
    psql -Xqw >/dev/null 2>"$run/errors" || { cat "$run/errors" >&2; return 1; }
  ! grep -E 'ERROR|FATAL' "$run/errors" >&2 || :
}
count_rows() {
  choose_encoding || return
  sql <<'SQL'
SELECT format('SELECT %L, %L, count(*) FROM ONLY %I.%I', translate(current_database(), E'\t', ' '),
  translate(nspname || '.' || relname, E'\t\r\n', '   '), nspname, relname)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind = 'r' AND relpersistence <> 't' AND nspname NOT IN ('pg_catalog', 'information_schema') \gexec
SQL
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
query() { enter; PGDATABASE=${$}{database:-postgres}; printf '%s\n' "$text" | sql; }
client() { enter; PGDATABASE=${$}{database:-postgres}; exec psql -X -v ON_ERROR_STOP=1; }
copy() {
  enter
  [ "$database" != template1 ] && [ "$target" != template1 ] || fail 'template1 is restored only with its server.'
  roles=$(sql -h "$source_run" -v name="$database" -v target="$target" <<'SQL'
SELECT format('DROP DATABASE IF EXISTS %I', :'target'), format('ALTER DATABASE %I RENAME TO %I', :'name', :'target')
  WHERE :'name' <> :'target' \gexec
SELECT format('SELECT %L WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = %L) \gexec',
  format('CREATE ROLE %I %s PASSWORD %L', rolname, CASE WHEN rolcanlogin THEN 'LOGIN' END, rolpassword), rolname)
FROM pg_authid WHERE oid IN (SELECT refobjid FROM pg_shdepend, pg_database d
  WHERE datname = :'target' AND (dbid = d.oid OR (dbid = 0 AND objid = d.oid)));
SQL
  ) && printf '%s\n' "$roles" | sql || return
  { PGDATABASE=$target pg_dump -w -h "$source_run" --create --clean --if-exists && : >"$run/copied"; } | sql >/dev/null &&
    rm "$run/copied"
}
stop() {
  enter
  pg_ctl stop -s -D "$data" -m fast -t 86400 || return
  [ ! -e "$run/unsynced" ] || initdb --sync-only -D "$data" >/dev/null
}
`;

/** The comment that pg_dump writes before a table's rows (`_printTocEntry` in pg_backup_archiver.c). */
const TABLE_LINE = /^-- Data for Name: (.*); Type: TABLE DATA; Schema: (.*); Owner: /s;
const DASH = 0x2d;
const BACKSLASH = 0x5c;

function scanner(): DumpScanner {
  const databases: string[] = [];
  const tables: Table[] = [];
  /** The table that was announced, and whether its rows are being read. */
  let table: Table | undefined;
  let isInRows = false;
  let isComplete = false;
  const lines = lineScanner((bytes, start, end, length) => {
    if (isInRows && table !== undefined) {
      if (length === 3 && bytes[start] === BACKSLASH && bytes[start + 1] === 0x2e) {
        tables.push(table);
        table = undefined;
        isInRows = false;
        return;
      }
      table.rows++;
      table.bytes += length;
      return;
    }
    isComplete = false;
    // A name can have line feeds, and a long list of columns is not passed on to its end.
    if (table !== undefined)
      isInRows =
        length > end - start + 1 || bytes.toString('latin1', start, end).includes(' FROM stdin');
    if (bytes[start] !== DASH) return;
    const line = bytes.toString('utf8', start, end).replaceAll('\t', ' ');
    isComplete = line === LAST_LINE;
    if (line.startsWith(DATABASE_LINE)) databases.push(line.slice(DATABASE_LINE.length));
    const [, name, schema] = TABLE_LINE.exec(line) ?? [];
    if (name === undefined) return;
    table = { database: databases.at(-1) ?? '', name: `${schema}.${name}`, rows: 0, bytes: 0 };
  });
  return {
    push: (chunk) => lines.push(chunk),
    finish: () =>
      isComplete && lines.isAtLineStart
        ? { databases: databases.filter((name) => name !== 'template1'), tables }
        : undefined,
  };
}

export const postgres: DatabaseType = {
  id: 'postgres',
  title: 'PostgreSQL',
  processes: ['postgres', 'postmaster'],
  script,
  scanner,
};
