# The engine behind the mounted socket.

socket=/var/run/docker.sock

# api METHOD PATH [CURL OPTIONS…]: prints the answer; fails when the engine says no.
api() {
  method=$1
  path=$2
  shift 2
  curl --silent --fail --globoff --unix-socket "$socket" --request "$method" "$@" "http://engine$path"
}

# api_each METHOD BEFORE AFTER NAMES…: the same for each name, its path being BEFORE, the name and AFTER; up to the first
# that the engine refuses.
api_each() {
  method=$1
  before=$2
  after=$3
  shift 3
  [ $# -eq 0 ] && return
  # shellcheck disable=SC2046 # paths are words
  curl --silent --fail --fail-early --globoff --unix-socket "$socket" --request "$method" \
    $(printf "http://engine$before%s$after " "$@") >/dev/null
}

# api_json METHOD PATH: sends the JSON on stdin.
api_json() {
  api "$1" "$2" --header 'Content-Type: application/json' --data-binary @-
}

# Each question costs two programs, so what stays the same is asked once.
# Sets own_id (of the container this runs in; its host name may be another's), own_image and own_tty.
need_socket() {
  [ -S "$socket" ] || fatal "unable to connect to the engine: $socket is not there; mount it with -v $socket:$socket"
  own_id=$(sed -n 's|.*/containers/\([0-9a-f]\{64\}\)/.*|\1|p;T;q' /proc/self/mountinfo)
  own=$(api GET "/containers/$own_id/json") || fatal "unable to connect to the engine at $socket"
  eval "$(printf %s "$own" | gojq -r '@sh "own_image=\(.Config.Image) own_tty=\(.Config.Tty)"')"
  read_swarm
}

# Sets cluster_id, node_state and is_manager.
read_swarm() {
  eval "$(api GET /info | gojq -r '.Swarm |
    @sh "cluster_id=\(.Cluster.ID // "") node_state=\(.LocalNodeState) is_manager=\(.ControlAvailable)"')"
}

no_tty() {
  [ "$own_tty" = false ] || fatal "the input device is a TTY: run $command with -i alone, without -t"
}

# The version of the UCP that is installed here, nothing when none is.
installed_version() {
  controller=$(api GET /containers/ucp-controller/json) || return
  printf %s "$controller" | gojq -r '.Config.Labels["com.docker.ucp.version"] // ""'
}

# ucp_containers all|running: names of the product's containers; the one this runs in is called ucp.
ucp_containers() {
  all=false
  [ "$1" = all ] && all=true
  api GET "/containers/json?all=$all" | gojq -r '.[].Names[0] | ltrimstr("/") | select(startswith("ucp-"))'
}

ucp_volumes() {
  api GET /volumes | gojq -r '.Volumes[]?.Name | select(startswith("ucp-") and . != "ucp-mock")'
}

# The fault that is switched on by the label of the volume `ucp-mock`.
fault() { fault_label fault; }

fault_seconds() { fault_label seconds; }

fault_label() {
  volume=$(api GET /volumes/ucp-mock 2>/dev/null) || return
  printf %s "$volume" | gojq -r ".Labels.$1 // \"\""
}

for_ever() {
  while :; do sleep 3600; done
}

# check_id: compares --id with the swarm's; up to 3.1 a run that asks nobody needs it.
check_id() {
  id=${flag_id:-}
  if [ -z "$id" ]; then
    [ -n "${flag_interactive:-}" ] && return
    fatal "--id is required when not running interactively: the UCP instance ID is needed to confirm $1"
  fi
  [ "$id" = "$cluster_id" ] || fatal "the given instance ID \"$id\" does not match this UCP's, \"$cluster_id\""
}
