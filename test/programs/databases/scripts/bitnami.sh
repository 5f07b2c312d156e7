#!/bin/bash
# Behaves as entrypoint.sh, setup.sh and libpostgresql.sh of bitnami/containers, without replication.
source /usr/local/lib/entrypoint.sh

# first_of DEFAULT NAME ALIAS...: exports NAME. A file takes precedence over the variable of the same name.
first_of() {
  local name file value
  for name in "${@:2}"; do
    file=${name}_FILE
    [[ ! -r ${!file} ]] || export "$name=$(cat "${!file}")"
    unset "$file"
    value=${value:-${!name}}
  done
  export "$2=${value:-$1}"
}
volume=/bitnami/postgresql
first_of $volume/data POSTGRESQL_DATA_DIR POSTGRES_DATA_DIR PGDATA
first_of postgres POSTGRESQL_USERNAME POSTGRES_USERNAME POSTGRES_USER POSTGRESQL_USER
first_of postgres POSTGRESQL_DATABASE POSTGRES_DATABASE POSTGRES_DB
first_of '' POSTGRESQL_PASSWORD POSTGRES_PASSWORD
first_of '' POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD
first_of '' POSTGRESQL_INITDB_ARGS POSTGRES_INITDB_ARGS
first_of 5432 POSTGRESQL_PORT_NUMBER POSTGRES_PORT_NUMBER
pretend_account
[[ $* == */postgresql/run.sh* ]] || exec "$@"

data=$POSTGRESQL_DATA_DIR
conf=/opt/bitnami/postgresql/conf
mkdir -p "$data"
if is_root; then
  chown -R 1001 $volume "$data"
  exec gosu 1001:0 "$0" "$@"
fi
[[ $POSTGRESQL_PASSWORD || $ALLOW_EMPTY_PASSWORD =~ ^(yes|true|1)$ ]] ||
  refuse 'The POSTGRESQL_PASSWORD environment variable is empty or not set.'
chmod 700 "$data"
rm -f "$data"/{postmaster.pid,standby.signal,recovery.signal}

allow() { printf "%s $1\n" 'host all all 0.0.0.0/0' 'host all all ::/0' 'local all all' >$conf/pg_hba.conf; }
start() { pg_ctl start -D "$data" -o "--config-file=$conf/postgresql.conf --hba_file=$conf/pg_hba.conf -h 127.0.0.1"; }
sql() { psql -Xw -v ON_ERROR_STOP=1 -p "$POSTGRESQL_PORT_NUMBER" "$@"; }
printf '%s\n' "listen_addresses = '*'" "port = $POSTGRESQL_PORT_NUMBER" >$conf/postgresql.conf

if [[ -z $(ls -A "$data") ]]; then
  initdb -E UTF8 -D "$data" -U postgres $POSTGRESQL_INITDB_ARGS
  rm "$data"/{postgresql,pg_hba}.conf
  allow trust
  start
  # With a user of another name, "postgres" gets a password only from POSTGRESQL_POSTGRES_PASSWORD.
  sql -U postgres <<'SQL'
\getenv name POSTGRESQL_DATABASE
\getenv user POSTGRESQL_USERNAME
\getenv password POSTGRESQL_PASSWORD
\getenv superpassword POSTGRESQL_POSTGRES_PASSWORD
SELECT :'name' <> 'postgres' AS has_database, :'user' <> 'postgres' AS has_user \gset
\if :has_database
  CREATE DATABASE :"name";
\endif
\if :has_user
  ALTER ROLE postgres PASSWORD :'superpassword';
  CREATE ROLE :"user" LOGIN CREATEDB PASSWORD :'password';
  GRANT ALL ON DATABASE :"name" TO :"user";
  ALTER DATABASE :"name" OWNER TO :"user";
  \connect :"name"
  ALTER SCHEMA public OWNER TO :"user";
\else
  ALTER ROLE postgres PASSWORD :'password';
\endif
SQL
  pg_ctl stop -D "$data"
fi
if [[ $POSTGRESQL_PASSWORD ]]; then allow md5; else allow trust; fi
[[ ! -d $volume/conf ]] || cp -r $volume/conf/. $conf

if [[ $(ls /docker-entrypoint-initdb.d) && ! -e $volume/.user_scripts_initialized ]]; then
  start
  PGPASSWORD=$POSTGRESQL_PASSWORD run_first_scripts sql -U "$POSTGRESQL_USERNAME" -d "$POSTGRESQL_DATABASE"
  touch $volume/.user_scripts_initialized
  pg_ctl stop -D "$data"
fi
exec "$@"
