/** Follows the Dockerfiles of docker-library/mysql and MariaDB/mariadb-docker. */
import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

/** Not in the originals: it makes the first start quicker, and the data small. */
const SMALL = 'innodb-buffer-pool-size=32M innodb-log-buffer-size=2M';

const SCRIPTS = { 'usr/local/bin/docker-entrypoint.sh': 'mysql.sh' };

const FOLDERS = `
account mysql /var/lib/mysql
owned 1777 var/lib/mysql run/mysqld
mkdir -p etc/mysql/conf.d
`;

const configOf = (server: string, ...variables: string[]): object => ({
  Entrypoint: ['docker-entrypoint.sh'],
  Cmd: [server],
  Env: [`PATH=${PATH}`, ...variables],
  Volumes: { '/var/lib/mysql': {} },
  ExposedPorts: { '3306/tcp': {} },
});

/** The original has no `mysqlcheck`: see issue 847 of docker-library/mysql. */
const MYSQL_PROGRAMS: Layer = {
  conda: { specs: ['mysql-server=8.4', 'mysql-client=8.4'], prefix: '/usr' },
  build: `
take usr bin/mysqld bin/mysql bin/mysqldump bin/mysqladmin lib/plugin/auth_socket.so \\
  lib/plugin/component_reference_cache.so
mkdir -p usr/sbin usr/share/mysql
mv usr/bin/mysqld usr/sbin
cp -a "$from"/share/mysql/english "$from"/share/mysql/charsets usr/share/mysql
`,
};

const MYSQL_START: Layer = {
  scripts: SCRIPTS,
  build: `${FOLDERS}
owned 750 var/lib/mysql-files
# As in Oracle Linux.
mkdir usr/bin && ln -s bash usr/bin/sh
# conda-forge's server is compiled with another character set than the original.
socket=socket=/var/run/mysqld/mysqld.sock
printf '%s\\n' '[mysqld]' host-cache-size=0 skip-name-resolve datadir=/var/lib/mysql $socket user=mysql \\
  secure-file-priv=/var/lib/mysql-files pid-file=/var/run/mysqld/mysqld.pid \\
  character-set-server=utf8mb4 mysqlx-socket=/var/run/mysqld/mysqlx.sock innodb-redo-log-capacity=8M ${SMALL} \\
  '[client]' $socket '!includedir /etc/mysql/conf.d/' > etc/my.cnf
`,
};

export const MYSQL: Image = {
  layers: [BASE, MYSQL_PROGRAMS, MYSQL_START],
  config: configOf('mysqld', 'MYSQL_MAJOR=8.4'),
};

const MARIADB_PROGRAMS: Layer = {
  debian: [
    ...['mariadb-server', 'mariadb-server-core', 'mariadb-client', 'mariadb-client-core'],
    ...['libaio1t64', 'libbsd0', 'libcap2', 'libcrypt1', 'libedit2', 'libgcc-s1', 'libmd0'],
    ...['libncurses6', 'libnuma1', 'libpcre2-8-0', 'libssl3t64', 'libstdc++6', 'libsystemd0'],
    ...['liburing2', 'libzstd1', 'zlib1g', 'mariadb-backup'],
  ],
  build: `
mkdir -p usr/bin usr/sbin usr/lib/mysql/plugin usr/share/mariadb
cp -a "$from"/usr/lib/*-linux-gnu usr/lib
cp "$from"/usr/sbin/mariadbd usr/sbin
for name in mariadb mariadb-dump mariadb-check mariadb-admin mariadb-install-db mariadb-backup mbstream my_print_defaults resolveip; do
  cp "$from"/usr/bin/$name usr/bin
done
for name in english charsets '*.sql'; do cp -a "$from"/usr/share/mariadb/$name usr/share/mariadb; done
`,
};

const MARIADB_START: Layer = {
  scripts: { ...SCRIPTS, 'usr/local/bin/healthcheck.sh': 'mariadbHealth.sh' },
  build: `${FOLDERS}
printf '%s\\n' '[client-server]' socket=/run/mysqld/mysqld.sock '[mariadbd]' host-cache-size=0 skip-name-resolve \\
  basedir=/usr datadir=/var/lib/mysql pid-file=/run/mysqld/mysqld.pid innodb-log-file-size=8M ${SMALL} \\
  '!includedir /etc/mysql/conf.d/' > etc/mysql/my.cnf
`,
};

export const MARIADB: Image = {
  layers: [BASE, MARIADB_PROGRAMS, MARIADB_START],
  config: configOf('mariadbd', 'LANG=C.UTF-8'),
};
