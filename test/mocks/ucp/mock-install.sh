# mock-install: the mock's own way to be installed; the product's `install` has other options.
# --files: data files of the store; --bytes: bytes that cannot be compressed, in one more of them.

parse_flags 'debug:bool jsonlog:bool files:text bytes:text san:list' "$@"
need_socket
[ "$is_manager" = true ] || fatal 'this engine is not a manager of a swarm'
[ -z "$(installed_version)" ] || fatal 'UCP is installed already'
tree=/tmp/tree
# folder_of NAME: sets folder.
folder_of() {
  place "$1"
  folder=$tree$place/$1
}

# shellcheck disable=SC2086 # names are words
names=$(alt_names localhost 127.0.0.1 ${flag_san:-})
for name in $authorities; do
  folder_of "$name"
  make_authority "$folder" "Mock of ${name#ucp-}"
done
for name in $certificate_volumes; do
  authority=ucp-cluster-root-ca
  [ "$name" = ucp-controller-server-certs ] && authority=ucp-client-root-ca
  folder_of "$authority"
  issuer=$folder
  folder_of "$name"
  make_certificate "$folder" "${name#ucp-}" "$names" "$issuer"
done

folder_of ucp-controller-server-certs
: >"$folder/client_ca.pem"

folder_of ucp-auth-store-data
store=$folder/rethinkdb_data
mkdir -p "$store/tmp"
printf 'log\n' >"$store/log_file"
printf 'metadata\n' >"$store/metadata"
if at_least 3 2; then files=16; else files=96; fi
for number in $(seq 1 "${flag_files:-$files}"); do
  printf 'table %s\n' "$number" >"$store/0000$((1000 + number))-4f4b-4b1c-9a6e-000000000000"
done
folder_of ucp-auth-worker-data
mkdir -p "$folder/jobs"
printf 'job\n' >"$folder/jobs/1.log"
folder_of ucp-kv
kv=$folder
mkdir -p "$kv/datav3/member/snap" "$kv/datav3/member/wal"
head -c 65536 /dev/urandom >"$kv/datav3/member/snap/db"
head -c 65536 /dev/urandom >"$kv/datav3/member/wal/0000000000000000-0000000000000000.wal"
# The product knows both from its own data.
printf '%s\n' "$UCP_VERSION" >"$kv/mock-version"
printf '%s\n' "$cluster_id" >"$kv/mock-instance"
folder_of ucp-metrics-inventory
mkdir -p "$folder"
printf '[]\n' >"$folder/inventory.json"
folder_of ucp-metrics-data
mkdir -p "$folder/wal"
printf 'metrics\n' >"$folder/wal/00000000"

create_volumes
tar -c -C "$tree" . | fill / || fatal 'unable to fill the volumes'
if [ -n "${flag_bytes:-}" ]; then
  mkdir -p /tmp/large/ucp-auth-store-data/rethinkdb_data
  head -c "$flag_bytes" /dev/urandom >/tmp/large/ucp-auth-store-data/rethinkdb_data/large
  tar -c -C /tmp/large . | fill /backup || fatal 'unable to fill ucp-auth-store-data'
fi
start_ucp
info "UCP $UCP_VERSION is installed"
