#!/bin/bash
# Behaves as docker-entrypoint.sh of docker-library/mongo, but does not read the server's configuration file.
source /usr/local/lib/entrypoint.sh

[[ $1 != -* ]] || set -- mongod "$@"
if [[ $1 == mongo* ]] && is_root; then
  [[ $1 != mongod ]] || hand_over mongodb /data/db /data/configdb
  exec gosu mongodb "$0" "$@"
fi
if [[ $1 != mongod ]] || only_prints "$@"; then exec "$@"; fi

setting MONGO_INITDB_ROOT_USERNAME
setting MONGO_INITDB_ROOT_PASSWORD
login=$MONGO_INITDB_ROOT_USERNAME$MONGO_INITDB_ROOT_PASSWORD
if [[ $login ]]; then
  [[ $MONGO_INITDB_ROOT_USERNAME && $MONGO_INITDB_ROOT_PASSWORD ]] ||
    refuse "missing 'MONGO_INITDB_ROOT_USERNAME' or 'MONGO_INITDB_ROOT_PASSWORD'"
  [[ " $* " == *' --auth '* ]] || set -- "$@" --auth
fi

data=/data/db
[[ ! $* =~ --dbpath[\ =]([^ ]+) ]] || data=${BASH_REMATCH[1]}
scripts=$(find /docker-entrypoint-initdb.d -maxdepth 1 -name '*.sh' -o -name '*.js' | sort)

# The shell's driver starts several times as quickly as the shell.
ADD_ROOT='
const { MongoClient } = require("/opt/mongosh/node_modules/mongodb");
const { MONGO_INITDB_ROOT_USERNAME: createUser, MONGO_INITDB_ROOT_PASSWORD: pwd } = process.env;
const client = new MongoClient("mongodb://127.0.0.1");
client.db("admin").command({ createUser, pwd, roles: ["root"] }).then(() => client.close());'

if [[ $login$scripts && ! -e $data/WiredTiger ]]; then
  pidfile=$(mktemp)
  mongod --dbpath "$data" --bind_ip 127.0.0.1 --fork --logpath "$pidfile.log" --pidfilepath "$pidfile" ||
    refuse "$(cat "$pidfile.log")"
  [[ -z $login ]] || /opt/mongosh/node -e "$ADD_ROOT"
  export MONGO_INITDB_DATABASE=${MONGO_INITDB_DATABASE:-test}
  for script in $scripts; do
    if [[ $script == *.sh ]]; then source "$script"; else mongosh --quiet "$MONGO_INITDB_DATABASE" "$script"; fi
  done
  mongod --dbpath "$data" --shutdown
  rm -f "$pidfile" "$pidfile.log"
  echo 'MongoDB init process complete; ready for start up.'
fi

[[ $* == *--bind_ip* ]] || set -- "$@" --bind_ip_all
# So the server's process does not have the login. `docker exec` still has it.
unset "${!MONGO_INITDB_@}"
exec "$@"
