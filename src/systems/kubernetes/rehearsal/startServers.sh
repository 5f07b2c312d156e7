#!/bin/sh
# Starts etcd, and an API server with this script's arguments. It needs enterIsolation.sh.
# etcd stores the Secrets unencrypted, so its files are only in memory.

etcd --data-dir=memory/etcd --max-request-bytes=10485760 --logger=zap --log-level=error \
  --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379 \
  --listen-peer-urls=http://127.0.0.1:2380 &
exec kube-apiserver "$@"
