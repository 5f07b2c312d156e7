#!/bin/sh
# Restores a snapshot, and starts a member on it. The arguments are options of "snapshot restore".
# It needs enterIsolation.sh, memory/snapshot.db and token.key.

"$(command -v etcdutl || echo etcdctl)" snapshot restore memory/snapshot.db --data-dir memory/data "$@" > restore.log 2>&1 ||
  { grep -m 1 '^panic: ' restore.log || tail -n 1 restore.log; exit 1; }
rm memory/snapshot.db
exec etcd --data-dir memory/data --quota-backend-bytes=-1 --auth-token=jwt,priv-key=token.key,sign-method=HS256 \
  --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379
