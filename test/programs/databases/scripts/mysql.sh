#!/bin/bash
# Behaves as docker-entrypoint.sh of docker-library/mysql, or of MariaDB/mariadb-docker if the image has MariaDB.
source /usr/local/lib/entrypoint.sh

is_mariadb() { [[ -e /usr/sbin/mariadbd ]]; }
if is_mariadb; then client=mariadb; else client=mysql; fi

[[ $1 != -* ]] || set -- ${client}d "$@"
if [[ $1 != "${client}d" ]] || only_prints "$@"; then exec "$@"; fi

for name in ROOT_HOST ROOT_PASSWORD DATABASE USER PASSWORD; do
  setting MYSQL_$name
  is_mariadb || continue
  old=MYSQL_$name new=MARIADB_$name
  setting $new "${!old}"
  export "$old=${!new}"
done
if is_mariadb; then
  setting MARIADB_ROOT_PASSWORD_HASH
  MYSQL_ALLOW_EMPTY_PASSWORD+=$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD
  MYSQL_RANDOM_ROOT_PASSWORD+=$MARIADB_RANDOM_ROOT_PASSWORD
fi

help=$("$@" --verbose --help --log-bin-index="$(mktemp -u)" 2>/dev/null) || refuse "the options are wrong: $*"
configured() { sed -n "s/^$1  *//p" <<<"$help" | tail -n 1; }
data=$(configured datadir)
socket=$(configured socket)
mkdir -p "$data"
if is_root; then
  hand_over mysql "$data" "${socket%/*}"
  exec gosu mysql "$0" "$@"
fi

# The original links the socket's default path, which is in the data folder, to the real one.
link_socket() { is_mariadb || ln -sfn "$socket" /var/lib/mysql/mysql.sock || true; }
if [[ -d $data/mysql ]]; then
  link_socket
  exec "$@"
fi

[[ $MYSQL_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD$MYSQL_RANDOM_ROOT_PASSWORD$MARIADB_ROOT_PASSWORD_HASH ]] ||
  refuse 'Database is uninitialized and password option is not specified'
is_mariadb || [[ $MYSQL_USER != root ]] || refuse 'MYSQL_USER cannot be used for the root user'

if is_mariadb; then
  mariadb-install-db --datadir="$data" --rpm --cross-bootstrap --auth-root-authentication-method=normal "${@:2}" \
    --skip-test-db --skip-log-bin
else
  # Nothing is lost if a crash interrupts this, and without the flushes it is much quicker.
  "$@" --initialize-insecure --innodb-flush-method=nosync --innodb-doublewrite=OFF
fi

sql() { $client --protocol=socket --socket="$socket" --user=root "$@"; }
"$@" --skip-networking &
temporary=$!
until sql -e 'DO 1' 2>/dev/null; do
  kill -0 $temporary || refuse 'Unable to start server.'
  sleep 0.1
done
link_socket

random() { head -c 24 /dev/urandom | base64; }
quoted() { printf "'%s'" "$(sed "s/['\\]/\\\\&/g" <<<"$1")"; }
if [[ $MYSQL_RANDOM_ROOT_PASSWORD ]]; then
  export MYSQL_ROOT_PASSWORD=$(random)
  ! is_mariadb || export MARIADB_ROOT_PASSWORD=$MYSQL_ROOT_PASSWORD
  echo "GENERATED ROOT PASSWORD: $MYSQL_ROOT_PASSWORD"
fi

health_accounts() {
  local host password=$(random)
  for host in 127.0.0.1 ::1 localhost; do echo "CREATE USER healthcheck@'$host' IDENTIFIED BY '$password';"; done
  umask 077
  printf '%s\n' '[mariadb-client]' "port=$(configured port)" "socket=$socket" user=healthcheck "password=$password" \
    >"$data/.my-healthcheck.cnf"
}

accounts() {
  local host=${MYSQL_ROOT_HOST:-%} login="IDENTIFIED BY $(quoted "$MYSQL_ROOT_PASSWORD")"
  [[ -z $MARIADB_ROOT_PASSWORD_HASH ]] || login="IDENTIFIED BY PASSWORD '$MARIADB_ROOT_PASSWORD_HASH'"
  echo 'SET autocommit = 1, sql_log_bin = 0;'
  if is_mariadb; then
    echo "DROP USER IF EXISTS root@'127.0.0.1', root@'::1', root@'$HOSTNAME';"
    health_accounts
  fi
  echo "ALTER USER root@localhost $login;"
  if [[ $host != localhost ]]; then
    echo "CREATE USER root@'$host' $login; GRANT ALL ON *.* TO root@'$host' WITH GRANT OPTION;"
    ! is_mariadb || echo "GRANT PROXY ON ''@'%' TO root@'$host' WITH GRANT OPTION;"
  fi
  [[ -z $MYSQL_DATABASE ]] || echo "CREATE DATABASE IF NOT EXISTS \`$MYSQL_DATABASE\`;"
  if [[ $MYSQL_USER && $MYSQL_PASSWORD ]]; then
    echo "CREATE USER '$MYSQL_USER'@'%' IDENTIFIED BY $(quoted "$MYSQL_PASSWORD");"
    [[ -z $MYSQL_DATABASE ]] || echo "GRANT ALL ON \`${MYSQL_DATABASE//_/\\_}\`.* TO '$MYSQL_USER'@'%';"
  fi
}
accounts | sql
MYSQL_PWD=$MYSQL_ROOT_PASSWORD run_first_scripts sql ${MYSQL_DATABASE:+--database="$MYSQL_DATABASE"}
kill $temporary
wait $temporary
echo 'The init process is done. Ready for start up.'
exec "$@"
