#!/bin/bash
# Behaves as run.sh of bitnami/containers.
home=/opt/bitnami/postgresql
exec $home/bin/postgres -D "${POSTGRESQL_DATA_DIR:-/bitnami/postgresql/data}" --config-file=$home/conf/postgresql.conf \
  --external_pid_file=$home/tmp/postgresql.pid --hba_file=$home/conf/pg_hba.conf $POSTGRESQL_EXTRA_FLAGS "$@"
