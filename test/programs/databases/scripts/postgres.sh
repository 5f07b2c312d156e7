#!/bin/bash
# Behaves as docker-entrypoint.sh of docker-library/postgres.
source /usr/local/lib/entrypoint.sh

[[ $1 != -* ]] || set -- postgres "$@"
if [[ $1 != postgres ]] || only_prints "$@"; then exec "$@"; fi

setting POSTGRES_PASSWORD
setting POSTGRES_USER postgres
setting POSTGRES_DB "$POSTGRES_USER"
setting POSTGRES_INITDB_ARGS

mkdir -p "$PGDATA" $POSTGRES_INITDB_WALDIR
chmod 700 "$PGDATA" || true
chmod 3775 /run/postgresql || true
if is_root; then
  hand_over postgres "$PGDATA" /run/postgresql $POSTGRES_INITDB_WALDIR
  exec gosu postgres "$0" "$@"
fi

if [[ -s $PGDATA/PG_VERSION ]]; then
  echo 'PostgreSQL Database directory appears to contain a database; Skipping initialization'
  exec "$@"
fi

# From version 18 on, a volume at the old path, or data of another version, stops the start.
home=/var/lib/postgresql
if [[ $PGDATA == "$home/$PG_MAJOR/docker" ]]; then
  for version in $home/{.,data,*/docker}/PG_VERSION; do
    [[ ! -s $version ]] || refuse "there appears to be PostgreSQL data in ${version%/*}"
  done
  ! grep -q " $home/data " /proc/self/mountinfo || refuse "$home/data is an unused mount/volume"
fi
[[ $POSTGRES_PASSWORD || $POSTGRES_HOST_AUTH_METHOD == trust ]] ||
  refuse 'Database is uninitialized and superuser password is not specified.'

(
  pretend_account
  eval "options=($POSTGRES_INITDB_ARGS)"
  initdb -U "$POSTGRES_USER" --pwfile <(cat <<<"$POSTGRES_PASSWORD") "${options[@]}" \
    ${POSTGRES_INITDB_WALDIR:+--waldir "$POSTGRES_INITDB_WALDIR"}
)
method=${POSTGRES_HOST_AUTH_METHOD:-$(postgres -C password_encryption "${@:2}")}
echo "host all all all $method" >>"$PGDATA/pg_hba.conf"

sql() { PGHOST= PGHOSTADDR= psql -Xw -v ON_ERROR_STOP=1 -U "$POSTGRES_USER" "$@"; }
export PGPASSWORD=${PGPASSWORD:-$POSTGRES_PASSWORD}
temporary=("${@:2}" -c listen_addresses= -p "${PGPORT:-5432}")
pg_ctl start -o "${temporary[*]@Q}"
sql -d postgres -v name="$POSTGRES_DB" <<'SQL'
SELECT format('CREATE DATABASE %I', :'name') WHERE :'name' NOT IN (SELECT datname FROM pg_database) \gexec
SQL
run_first_scripts sql -d "$POSTGRES_DB"
pg_ctl stop -m fast
unset PGPASSWORD
echo 'PostgreSQL init process complete; ready for start up.'
exec "$@"
