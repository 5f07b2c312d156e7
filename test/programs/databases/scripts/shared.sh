# What the entry points have in common. For bash.
set -eo pipefail
shopt -s nullglob

refuse() {
  echo "error: $*" >&2
  exit 1
}

is_root() { ((EUID == 0)); }

# setting NAME [DEFAULT]: exports NAME, which may also be given as a file in NAME_FILE.
setting() {
  local -n value=$1 file=$1_FILE
  if [[ $file ]]; then
    [[ -z $value ]] || refuse "both $1 and $1_FILE are set"
    value=$(cat "$file")
  fi
  export "$1=${value:-$2}"
  unset "$1_FILE"
}

# Whether the arguments make a server print something and exit.
only_prints() { [[ " $* " =~ \ (--help|--version|-V|-\?)\  ]]; }

# hand_over USER FOLDER...
hand_over() { find "${@:2}" ! -user "$1" -exec chown -h "$1" {} +; }

# run_first_scripts CLIENT...: runs the user's files of the first start. The client reads SQL.
run_first_scripts() {
  local script
  for script in /docker-entrypoint-initdb.d/*; do
    echo "$0: found $script"
    case $script in
      *.sh) if [[ -x $script ]]; then "$script"; else source "$script"; fi ;;
      *.sql) "$@" <"$script" ;;
      *.sql.gz) zcat "$script" | "$@" ;;
      *.sql.xz) xzcat "$script" | "$@" ;;
    esac
  done
}

# Gives a user without an account the name "postgres", because initdb needs one.
pretend_account() {
  getent passwd $EUID >/dev/null && return
  export NSS_WRAPPER_PASSWD=$(mktemp) NSS_WRAPPER_GROUP=/etc/group LD_PRELOAD=libnss_wrapper.so
  echo "postgres:x:$EUID:$(id -g)::/:/bin/false" >"$NSS_WRAPPER_PASSWD"
}
