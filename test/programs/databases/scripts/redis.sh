#!/bin/bash
# Behaves as docker-entrypoint.sh of redis/docker-library-redis, or of valkey-io/valkey-container.
source /usr/local/lib/entrypoint.sh

if [[ -e /usr/local/bin/valkey-server ]]; then name=valkey; else name=redis; fi
[[ $1 != -* && $1 != *.conf ]] || set -- $name-server "$@"

if [[ ${1##*/} == "$name-server" ]] && is_root; then
  # Redis changes no owner if the folder has files that it does not know.
  if [[ $name == valkey ]] || ! ls -A | grep -qvE '\.rdb$|^appendonlydir$'; then hand_over $name .; fi
  exec gosu $name "$0" "$@"
fi
[[ $(umask) != 0022 ]] || umask 077

# The originals are compiled with this default.
if [[ $1 == *-server && $* != *protected-mode* ]] && ! only_prints "$@" && ! grep -qs '^protected-mode' -- "$2"; then
  set -- "$@" --protected-mode no
fi
[[ $name == redis ]] || set -- "$@" $VALKEY_EXTRA_FLAGS
exec "$@"
