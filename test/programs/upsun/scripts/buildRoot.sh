#!/bin/sh
# Completes the unpacked layers in the current folder. Needs a mount namespace and a network of its own.
set -eu
chmod 755 .
mkdir -p app dev proc sys data empty
echo 'web:x:10000:10000::/app:/bin/bash' >>etc/passwd
echo 'web:x:10000:' >>etc/group
echo '127.0.0.1 localhost postgresql.internal mariadb.internal mysql.internal mongodb.internal' >etc/hosts
for program in mysql mysqldump; do ln -s /opt/mysql/usr/bin/$program usr/bin; done
for program in mongodump mongorestore mongoexport; do ln -s /opt/mongodb/usr/bin/$program usr/bin; done
ln -s /opt/mongodb/usr/lib/libatomic.so.1 usr/lib
rm -r etc/mysql

# Each environment copies these data folders, which is much quicker than creating them.
mkdir empty/mongodb
chown -R 999:999 empty
mount --rbind /dev dev
mount -t proc proc proc
server() { chroot --userspec 999:999 . env -i PATH=/usr/bin:/usr/sbin LANG=en_US.utf8 "$@"; }
server /usr/lib/postgresql/17/bin/initdb --no-sync --auth-local=trust --auth-host=scram-sha-256 -U postgres /empty/postgresql
server mariadb-install-db --datadir=/empty/mariadb --cross-bootstrap --skip-test-db --innodb-log-file-size=8M \
  --auth-root-authentication-method=normal
server /opt/mysql/usr/sbin/mysqld --initialize-insecure --datadir=/empty/mysql --innodb-redo-log-capacity=8M \
  --innodb-flush-method=nosync --innodb-doublewrite=OFF
