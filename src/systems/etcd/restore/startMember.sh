#!/bin/sh
# Restores a snapshot, and starts a member on it. The arguments are options of "snapshot restore".
# The plain snapshot arrives through in.sock, so that it is only ever in memory. It needs enterIsolation.sh and token.key.

ELECTRON_RUN_AS_NODE=1 "$0" -e 'require("net").connect("in.sock").pipe(process.stdout)' > memory/snapshot.db
"$(command -v etcdutl || echo etcdctl)" snapshot restore memory/snapshot.db --data-dir memory/data "$@" > restore.log 2>&1 ||
  { grep -m 1 '^panic: ' restore.log || tail -n 1 restore.log; exit 1; }
rm memory/snapshot.db
exec etcd --data-dir memory/data --quota-backend-bytes=-1 --auth-token=jwt,priv-key=token.key,sign-method=HS256 \
  --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379
