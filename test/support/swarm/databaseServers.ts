/** A database server of the image that `importDatabases` makes; its data is in `/data`. */
export interface DatabaseServer {
  /** Starts the server in a container, and initializes its data if necessary. */
  script: string;
  /** A client command in the same container that reads SQL and prints unbuffered plain values. */
  client: readonly string[];
}

export const POSTGRES: DatabaseServer = {
  script: `
PATH=$PATH:/usr/lib/postgresql/15/bin
as='setpriv --reuid=postgres --regid=postgres --clear-groups'
mkdir -p /run/db && chown postgres:postgres /run/db /data && chmod 700 /data
test -e /data/PG_VERSION || $as initdb -D /data -A trust --locale=C -E UTF8
exec $as postgres -D /data -k /run/db -c listen_addresses=`,
  client: ['psql', '-h', '/run/db', '-U', 'postgres', '-XAtq', '-v', 'ON_ERROR_STOP=1'],
};

const SMALL = '--innodb-log-file-size=8M --innodb-buffer-pool-size=32M';

export const MARIADB: DatabaseServer = {
  script: `
mkdir -p /run/db && chown mysql:mysql /run/db /data
test -e /data/made || {
  mariadb-install-db --no-defaults --user=mysql --datadir=/data --skip-name-resolve --skip-test-db \\
    --auth-root-authentication-method=normal ${SMALL}
  touch /data/made
}
exec mariadbd --no-defaults --user=mysql --datadir=/data --socket=/run/db/sock --skip-networking ${SMALL}`,
  client: ['mariadb', '--no-defaults', '-S', '/run/db/sock', '-u', 'root', '-NBn', '-D', 'mysql'],
};
