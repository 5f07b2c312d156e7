import { DATA_ROOT, REPOSITORY_MOUNT } from '../../core/ports';

/** The lines that the scripts print for us, among restic's. */
export const READY = 'cluster-backup: ready';
export const FLUSHED = 'cluster-backup: flushed';
/** Followed by the node's time in seconds. */
export const FLUSHING = 'cluster-backup: flushing at ';
/** Followed by restic's process ID and host name, as its lock has them. */
export const STARTING = 'cluster-backup: starting as ';

export const CA_FILE = '/tmp/ca.pem';

/**
 * A write to a memory-mapped file changes the file's time only if its page was clean. Flushing makes all pages clean.
 * Plain `sync` would also wait for every other disk of the machine.
 */
const FLUSH = String.raw`
flush() {
  while read -r _ path _; do
    case $path in ${DATA_ROOT}/*) sync -f "$(printf %b "$path")" 2>/dev/null || { sync; return; } ;; esac
  done < /proc/mounts
}`;

/**
 * restic reads its file of exclusions after it has opened the repository, and before any data. That file is a pipe, so
 * restic can start before a pause and wait there.
 */
const GATE = '/tmp/gate';

/** Lets restic read the data when a line arrives. */
export const GATE_SCRIPT = `${FLUSH}
mkfifo ${GATE} 2>/dev/null
exec 3> ${GATE}
rm ${GATE}
echo '${READY}' >&2
read -r _ && flush && echo '${FLUSHED}' >&2
`;

/** The arguments that make restic wait for `GATE_SCRIPT`, and report when it has read everything. */
export const GATE_ARGS = [`--exclude-file=${GATE}`, '--verbose=2'];

/** restic's backend for rclone uses HTTP/2 on the input and output of any program. Ours passes them on. */
export const TUNNEL_ARGS = ['--option=rclone.program=sh', '--option=rclone.args=/tmp/tunnel'];

/**
 * Runs restic with the script's arguments. The input starts with variables and an empty line, so that no secret is in
 * the container's settings. After that, the input and the output are the tunnel. On a file system in memory, writes to
 * a memory-mapped file never change its time, so everything is read. BusyBox's `cat` would copy restored data in
 * pieces of 4 KiB.
 */
export const RESTIC_SCRIPT = `${FLUSH}
echo "${STARTING}$$ $(uname -n)" >&2
while IFS= read -r line && [ -n "$line" ]; do export "$line"; done
[ -d ${REPOSITORY_MOUNT} ] && RESTIC_REPOSITORY=${REPOSITORY_MOUNT}
echo 'dd bs=64k <&3 2>/dev/null & cat >&4; kill $!' > /tmp/tunnel
mkfifo ${GATE} 2>/dev/null
for word; do
  [ "$word" = backup ] || continue
  grep -qE ' ${DATA_ROOT}/folder/[^ ]+ (tmpfs|ramfs) ' /proc/mounts && set -- "$@" --force
  echo "${FLUSHING}$(date +%s)" >&2
  flush
  break
done
exec restic "$@" 3<&0 4>&1 >&2 </dev/null
`;
