#!/bin/sh
# Stands in for `healthcheck.sh --connect` of MariaDB/mariadb-docker. The temporary server does not pass it.
exec mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --protocol=tcp -h 127.0.0.1 -e 'DO 1'
