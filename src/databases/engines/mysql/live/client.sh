#!/bin/sh
# Defines how tables are read and loaded at each $site of serverConnection.ts. Except on the network, it needs family.sh.
: "${site:?}" "${type:?}" "${client=}" "${host=}" "${port=}" "${user=}" "${password=}" "${held_bytes=}" "${give_up=}"

if [ "$site" = network ]; then
  export MYSQL_PWD="$password"
  client=mysql
  if have mariadb && { [ "$type" = mariadb ] || ! have mysql; }; then client=mariadb; fi
  connect() {
    program=$1; shift
    "$program" --no-defaults --protocol=tcp --host="$host" --port="$port" --user="$user" \
      --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"
  }
fi

# A new connection would lack the locks and the settings.
run_sql() { connect "$client" --batch --skip-column-names --binary-mode --comments --quick --skip-reconnect "$@"; }
run_steps() { run_sql --force --unbuffered --loose-skip-print-query-on-error 2>&1; }

# With $held_bytes, it stops after so many bytes until the safety backup is made. Without one, $give_up comes next.
pass_last() {
  if [ -n "$held_bytes" ]; then
    first_bytes "$held_bytes"
    wait_for_save printf '%s\n' "$1" || printf '%s\n' "$give_up"
  fi
  cat
}

# The first $1 bytes of the input run as they come. The rest runs only if it begins and ends with the mark $2, and then
# runs to its end even if nobody listens any more. The statements $3 follow in another session, whatever has happened.
run_session() {
  trap '' HUP
  {
    first_bytes "$1"
    last=$(cat)
    case $last in "$2"*"$2") printf '%s\n' "$last" | pass_last "$2" ;; esac
  } | {
    run_steps
    [ -z "$held_bytes" ] || say held no
    cat >/dev/null
  } | { cat; cat >/dev/null; }
  [ -z "$3" ] || printf '%s\n' "$3" | run_steps >/dev/null
  return 0
}
