# Replaces the shell of a login with the server's side of a connection.
# Needs: config, the configuration file, which may be empty.
# shellcheck shell=sh

program=$HOME/.local/share/cluster-backup/program/cluster-backup
[ -x "$program" ] || program=cluster-backup
if ! command -v "$program" >/dev/null; then
  printf '\036{"type":"missing"}\n'
  exit
fi
set -- "$program" agent connect ${config:+--config "$config"}

# systemd can end the processes of a login when that ends. Those of a user with lingering are kept in a scope of their own.
if [ -e "/var/lib/systemd/linger/$(id -un)" ] && systemd-run --user --scope --quiet true </dev/null 2>/dev/null; then
  set -- systemd-run --user --scope --quiet "$@"
fi
exec "$@"
