import { posix } from 'node:path';
import { TarReader } from '../tar/tarReader';
import type { DatabaseType, DumpScanner } from './databaseType';
import { SQLITE, SQLITE_HEADER } from './noticedDatabases';
import { $, rowsOf, scriptCommand } from './scripts';

/** The dump is a tar of the copies, and of this list of their tables. */
const TABLES = '.tables';
const MAX_LIST_BYTES = 16 << 20;
/** Other names would need quoting for the shell, for SQLite and for patterns. */
const PLAIN_NAME = /^[A-Za-z0-9][\w.-]*$/;

/*
 * The copies come from the online backup (sqlite.org/backup.html), which keeps all that a text dump would lose. They are
 * made next to the files, because a pod that fills its own file system is evicted.
 */
const script = String.raw`
find_client() {
  python=
  have sqlite3 && return
  for python in python3 python; do $python -c 'import sqlite3; sqlite3.Connection.backup' 2>/dev/null && return; done
  return 1
}
sql() {
  if [ -z "$python" ]; then $as sqlite3 -batch -bail -init /dev/null -separator '	' -cmd '.timeout 30000' "$1"; return; fi
  $as $python -c '
import sqlite3, sys
db, text = sqlite3.connect(sys.argv[1], 30, isolation_level=None), ""
for line in sys.stdin:
  text += line
  if sqlite3.complete_statement(text):
    for row in db.execute(text): print(*("" if one is None else one for one in row), sep="\t")
    text = ""' "$1"
}
# Outside of a transaction, the backup of sqlite3 starts again after each write.
back_up() {
  if [ -z "$python" ]; then
    printf '%s\n' 'BEGIN; SELECT count(*) FROM sqlite_master;' ".backup $2" | sql "$1" >/dev/null
  else
    $as $python -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1], 30).backup(sqlite3.connect(sys.argv[2]))' "$1" "$2"
  fi
}
# The indexes and the virtual tables may need code of the application.
count_rows() {
  for name in $setting_names; do
    counts=$(sql "$name" <<SQL
SELECT 'SELECT ''$name'', ' || quote(replace(replace(name, char(9), ' '), char(10), ' ')) || ', count(*) FROM "'
  || replace(name, '"', '""') || '" NOT INDEXED;' FROM sqlite_master
  WHERE type = 'table' AND rootpage > 0 AND substr(name, 1, 7) <> 'sqlite_';
SQL
    ) && printf '%s\n' "$counts" | sql "$name" || return
  done
}
copy_all() {
  $as rm -rf "$work" && $as mkdir -m 700 "$work" || return
  for name in $setting_names; do
    [ -f "$name" ] && back_up "$name" "$work/$name" && $as chmod "$(stat -c %a "$name")" "$work/$name" || return
    $as chown "$(stat -c %u:%g "$name")" "$work/$name" 2>/dev/null || :
  done
}

find_files() {
  find_client || return 0
  for pid in $pids; do (
    find_user
    $as ls -l /proc/$pid/fd | sed -n 's/^[^/]* -> \//\//p' | grep -F "$folders" | sort -u | while IFS= read -r file; do
      [ "$($as head -c ${SQLITE_HEADER.length} "$file")" != '${SQLITE_HEADER}' ] || say $pid "$file"
    done
  ) 2>/dev/null; done
}
login() { work=cluster-backup.copy; cd "$data" 2>/dev/null; find_client; }
describe() {
  say folder "$data"
  data_files
  needed=0
  for name in $setting_names; do
    say setting.names "$name"
    version=$(echo 'SELECT sqlite_version(), count(*) FROM sqlite_master;' | sql "$data/$name" 2>&1) ||
      say problem "SQLite can't read $name while its program runs: $version"
    for size in $(stat -c %s "$name" "$name-wal" 2>/dev/null); do needed=$((needed + size / 512)); done
  done
  say version "${$}{version%%	*}"
  set -- $(df -Pk . | tail -n 1)
  [ "${$}{4:-0}" -gt $needed ] || say problem 'Its volume needs twice the size of the database as free space. Enlarge it.'
  have tar && $as test -w "$data" || say problem 'A copy needs "tar" in the container, and the right to write next to the file.'
}
dump() {
  trap '$as rm -rf "$data/$work"' EXIT
  trap exit HUP INT TERM PIPE
  copy_all && cd "$work" || return
  count_rows | $as sh -c 'cat >${TABLES}' && $as tar cf - ${TABLES} $setting_names
}

data_files() {
  for name in $setting_names; do
    for ending in '' -wal -shm -journal; do say file "$name$ending"; done
  done
  say file cluster-backup.copy
}
enter() { login && cd "$data" || fail 'The image has neither sqlite3 nor Python with its module.'; }
create() { printf %s "$data" >"$run/folder"; }
start() { :; }
load() {
  cd "$data" && mkdir cluster-backup.copy && (umask 0 && tar xf - -C cluster-backup.copy) && cat >/dev/null || return
  for name in $setting_names; do mv "cluster-backup.copy/$name" "$name" || return; done
  rm -rf cluster-backup.copy
}
tables() { enter; count_rows; }
check() {
  enter
  for name in $setting_names; do
    said=$(echo 'PRAGMA integrity_check;' | sql "$name" 2>&1)
    # An index can need code of the application. Then only the pages of the tables can be read.
    case $said in
      ok) ;;
      *'no such '* | *'unknown function'*) (setting_names=$name; count_rows >/dev/null) || return ;;
      *) fail "$name: $said" ;;
    esac
  done
}
choose() { enter; set -- $setting_names; file=./${$}{database:-$1}; [ -f "$file" ] || fail "There is no database $database."; }
query() { choose; printf '%s\n;\n' "$text" | sql "$file"; }
client() { choose; [ -n "$python" ] || exec sqlite3 -bail "$file"; exec $python -m sqlite3 "$file"; }
copy() {
  case $target in [!A-Za-z0-9]* | *[!A-Za-z0-9_.-]*) fail 'Use only letters, digits, dots and dashes in the name of the file.' ;; esac
  cd "$data" && rm -f "$target-wal" "$target-shm" "$target-journal" && cp -p "$(cat "$source_run/folder")/$database" "$target"
}
stop() { sync -f "$data" 2>/dev/null || sync; }
`;

function scanner(): DumpScanner {
  const sizes = new Map<string, number>();
  const list: Buffer[] = [];
  let isList = false;
  let isDamaged = false;
  const reader = new TarReader(
    {
      entry({ path, size }) {
        isList = path === TABLES && size <= MAX_LIST_BYTES;
        if (path !== TABLES) sizes.set(path, size);
      },
      data: (bytes, start, end) => isList && list.push(Buffer.from(bytes.subarray(start, end))),
    },
    { what: 'The dump', allowTrailingZeros: true },
  );
  return {
    push(chunk) {
      try {
        if (!isDamaged) reader.push(chunk);
      } catch {
        isDamaged = true;
      }
    },
    finish() {
      if (isDamaged || !reader.ended || sizes.size === 0) return undefined;
      const counts = rowsOf(Buffer.concat(list).toString()).map(
        ([database = '', name = '', rows]) => ({ database, name, rows: Number(rows) || 0 }),
      );
      const totals = new Map<string, number>();
      for (const { database, rows } of counts)
        totals.set(database, (totals.get(database) ?? 0) + rows);
      // Few builds of SQLite report the size of a table, so the file's size is divided by rows.
      const tables = counts.map((one) => {
        const share = one.rows && one.rows / (totals.get(one.database) ?? 1);
        return { ...one, bytes: Math.round((sizes.get(one.database) ?? 0) * share) };
      });
      return { databases: [...sizes.keys()], tables };
    },
  };
}

/** The files that the programs of a container have open in one folder. */
export const sqlite: DatabaseType = {
  id: 'sqlite',
  title: SQLITE,
  processes: [],
  script,
  scanner,
  async findByFiles(run, pids, folders) {
    const search = {
      pids: pids.join(' '),
      folders: folders.map((one) => posix.join(one, '/')).join('\n'),
    };
    const files = rowsOf(await run(scriptCommand(sqlite, search, 'find_files')))
      .map(([pid = '', path = '']) => ({ pid: Number(pid), ...posix.parse(path) }))
      .filter(({ base }) => PLAIN_NAME.test(base));
    const [first] = files;
    if (first === undefined) return undefined;
    const names = new Set(files.filter(({ dir }) => dir === first.dir).map(({ base }) => base));
    return { pid: first.pid, data: first.dir, setting_names: [...names].join('\n') };
  },
};
