# uninstall-ucp: removes the product from this engine; the swarm stays.

flags='debug:bool jsonlog:bool interactive:bool id:text pull:text registry-username:text registry-password:text'
at_least 3 1 && flags="$flags purge-config:bool"
at_least 3 5 4 && flags="$flags no-purge-secret:bool"
at_least 3 3 && flags="$flags unmanaged-cni:bool"
parse_flags "$flags" "$@"
case ${flag_pull:-missing} in
  always | missing | never) ;;
  *) misuse "invalid value \"$flag_pull\" for -pull: always, missing or never" ;;
esac
need_socket
no_tty
[ "$is_manager" = true ] || fatal 'this engine is not a manager of a swarm'
check_id 'the uninstallation'

agent_service() {
  gojq -n --arg image "$own_image" '{
    Name: "ucp-uninstall-agent", Mode: {Global: {}},
    TaskTemplate: {ContainerSpec: {Image: $image, Args: ["mock-idle"]}}
  }' | api_json POST /services/create >/dev/null
}

wrong=$(fault)
info "Uninstalling UCP $UCP_VERSION from this swarm"
case $wrong in
  uninstallNeverEnds)
    agent_service
    info 'Waiting for ucp-uninstall-agent on every node'
    for_ever
    ;;
  uninstallTooLong)
    agent_service
    log warning 'Waiting for ucp-uninstall-agent on every node'
    fatal 'Uninstalling UCP took too long, and some of its parts may still be there'
    ;;
esac
# shellcheck disable=SC2046 # names are words
api_each DELETE /containers/ '?force=true' $(ucp_containers all) || fatal 'unable to remove the containers'
# shellcheck disable=SC2046
api_each DELETE /volumes/ '' $(ucp_volumes) || fatal 'unable to remove the volumes'
info 'UCP has been removed from this node'
