// The shell lines of a complete restore. Each list stops at its first failure, and does not end the user's shell.
import { applicableEntries } from '../../../core/model/sheet';
import { shellWord } from '../../../text/escape';
import { configuredAddresses, type EtcdEntry, TLS_VARIABLES } from '../api/fields';

/** What is the same for all members. */
export interface MemberRestore {
  tool: string;
  file: string;
  /** `NAME=PEER_URL` */
  members: readonly string[];
  hasHash: boolean;
  names: readonly string[];
  canRaiseRevision: boolean;
}

export const CHECK_KEY = '/cluster-backup/restore-check';

const demand = (test: string, advice: string) =>
  `{ ${test} ||\n  { echo "${advice}" >&2; false; }; }`;

/** A running etcd locks its database. */
const STOPPED_CHECK = demand(
  '[ ! -e "$data/member/snap/db" ] || flock -n "$data/member/snap/db" true',
  'The database in $data could not be locked. Stop etcd on all members first.',
);
/** Debian's etcd uses /var/lib/etcd/default, and would start with its old data. */
const DATA_FOLDER_CHECK = demand(
  '[ -e "$data/member" ] || ! ls -d "$data"/*/member 2>/dev/null',
  'The data is in a folder below $data. Set dataDir to the --data-dir of etcd, and print the steps again.',
);
/** etcd would replay a WAL that stays in place over the snapshot, and so undo the restore. */
const USUAL_WAL_CHECK = demand(
  '[ ! -e "$data/member" ] || [ -d "$data/member/wal" ]',
  'No WAL in $data/member. Set walDir to the --wal-dir of etcd, and print the steps again. If etcd has no --wal-dir, move $data/member away.',
);
const SEPARATE_WAL_CHECK = demand(
  '[ ! -e "$data/member" ] || { [ -d "$wal" ] && [ ! -e "$data/member/wal" ]; }',
  'Expected the folder $wal, and no $data/member/wal. Check that walDir is the --wal-dir of etcd.',
);
/** Only files are moved, because the folder may be a mount point. */
const REPLACE_WAL = [
  'mkdir -p "$previous/wal"',
  'find "$wal/" -maxdepth 1 -name "*.wal" -exec mv -t "$previous/wal" {} +',
  'mv "$data/restored/member/wal/"*.wal "$wal" && rm -r "$data/restored/member/wal"',
  'chown -R "$owner" "$wal/"',
];

/**
 * The number tells one restore from all others, and is its first revision. It grows faster than etcd can write, so
 * the revision never goes back, even if all data is lost.
 */
export const NUMBER_COMMANDS =
  'number=$(date +%s)00000 && echo "On each member, first run: number=$number"';

/** Lists the members with the IDs that this restore gives them. */
const RECORD = '"$data/restore-$number"';
const START_AGAIN = 'restore all members with a new number';

const numberChecks = ({ tool, file }: MemberRestore) => [
  demand('[ -n "${number:-}" ]', 'Set number to what the first step has printed.'),
  demand(
    `[ ! -e ${RECORD} ]`,
    `This machine was already restored with this number. To repeat that, ${START_AGAIN}.`,
  ),
  `revision() { echo $(($(${tool} snapshot status "$1" 2>/dev/null | cut -d, -f2) + 0)); }`,
  `saved=$(revision ${file}) && last=$(revision "$data/member/snap/db")`,
  demand(
    '[ "$number" -gt "$saved" ] && [ "$number" -gt "$last" ]',
    `The revision would go back. Check the clock, and ${START_AGAIN} above $saved and $last.`,
  ),
];

/** etcd derives the ID of a member from its sorted peer addresses and the token. */
const WRITE_RECORD = `for one in $(echo "$members" | tr , '\\n' | cut -d= -f1); do
  echo "$one $({ urls "$one" | tr -d ,; echo "$token"; } | tr -d '\\n' | sha1sum | cut -c1-16 | sed 's/^0*//')"
done > ${RECORD}`;

/** A folder that root has just created does not show which user runs etcd. */
const findOwner = (folders: string) =>
  `owner=$(stat -Lc %u:%g "$data/member" ${folders} 2>/dev/null | grep -v -m 1 ^0: ||\n  { [ ! -e "$data/member" ] && id etcd >/dev/null 2>&1 && echo etcd:; } || echo 0:0)`;

export function memberCommands(restore: MemberRestore, { dataDir, walDir }: EtcdEntry): string {
  const { tool, file, members, names, hasHash, canRaiseRevision } = restore;
  const folders = walDir === undefined ? '"$data"' : '"$data" "$wal"';
  const restoreCommand = applicableEntries([
    `${tool} snapshot restore ${file} --data-dir "$data/restored"`,
    '--name="$member" --initial-advertise-peer-urls="$(urls "$member")"',
    '--initial-cluster="$members" --initial-cluster-token="$token"',
    canRaiseRevision && '${bump:+--bump-revision=$((number - saved))} ${bump:+--mark-compacted}',
    !hasHash && '--skip-hash-check',
  ]);
  return [
    `data=${shellWord(dataDir)}`,
    ...(walDir === undefined ? [] : [`wal=${shellWord(walDir)}`]),
    `members=${shellWord(members.join())}`,
    ...(names.length === 1 ? names.map((name) => `member=${shellWord(name)}`) : []),
    ...(canRaiseRevision ? ['bump=yes'] : []),
    `urls() { echo "$members" | tr , '\\n' | awk -F= -v name="$1" '$1 == name { print $2 }' | LC_ALL=C sort | paste -sd, -; }`,
    demand(
      '[ -n "$(urls "${member:-}")" ]',
      'Set member to the name that this machine has in $members.',
    ),
    STOPPED_CHECK,
    walDir === undefined ? USUAL_WAL_CHECK : SEPARATE_WAL_CHECK,
    'rm -rf "$data/restored"',
    DATA_FOLDER_CHECK,
    ...numberChecks(restore),
    // Only members that were restored together, and in the same way, can join each other.
    `token="$number${canRaiseRevision ? '$bump' : ''} $(cksum < ${file})"`,
    `(umask 022 && mkdir -p -m 700 ${folders})`,
    findOwner(folders),
    restoreCommand.join(' \\\n  '),
    'chown "$owner" "$data" && chown -R "$owner" "$data/restored"',
    'previous="$data/previous-$(date +%s)"',
    'if [ -e "$data/member" ]; then mv "$data/member" "$previous"; else\n  echo "No previous data in $data. If etcd has another --data-dir or --wal-dir, set dataDir and walDir, and print the steps again."; fi',
    ...(walDir === undefined ? [] : REPLACE_WAL),
    'mv "$data/restored/member" "$data" && rmdir "$data/restored"',
    WRITE_RECORD,
    'echo "Restored $member in $data, with the owner $owner. If etcd runs as another user, change the owner."',
  ].join(' &&\n');
}

/**
 * A member that runs with other data, or with an old WAL, has another ID. A snapshot brings back its alarms, and a
 * database above the quota raises a new alarm at the first write.
 */
export function writeCheckCommands(entry: EtcdEntry): string {
  const settings = Object.entries({
    ETCDCTL_ENDPOINTS: configuredAddresses(entry).join(),
    [TLS_VARIABLES.caFile]: entry.caFile,
    [TLS_VARIABLES.clientCert]: entry.clientCert,
    [TLS_VARIABLES.clientKey]: entry.clientKey,
    [TLS_VARIABLES.insecureSkipVerify]: entry.insecureSkipVerify && 'true',
  }).flatMap(([name, value]) => (value ? `export ${name}=${shellWord(value)}` : []));
  return [
    '(',
    ...settings,
    `data=${shellWord(entry.dataDir)} number=\${number:-}`,
    `try_write() { { etcdctl alarm disarm && etcdctl put ${CHECK_KEY} ok && etcdctl del ${CHECK_KEY}; } >/dev/null; }`,
    'free_space() {',
    `  etcdctl compaction --physical --command-timeout=10m "$(etcdctl get ${CHECK_KEY} -w fields | sed -n 's/^"Revision" : //p')" 2>&1 | grep -v 'has been compacted'`,
    '  etcdctl defrag --cluster --command-timeout=10m',
    '}',
    [
      demand(
        `[ -s ${RECORD} ]`,
        'Run this as root on a restored member, with number set as for its restore.',
      ),
      demand(
        'etcdctl alarm list >/dev/null',
        'etcd does not respond, or needs a login. Start all members, which must be restored with the same number. With authentication, export ETCDCTL_USER=root:PASSWORD.',
      ),
      'running=$(etcdctl endpoint status --cluster || true)',
      `missing=$(while read -r one id; do echo "$running" | grep -q ", $id," || printf ' %s' "$one"; done < ${RECORD})`,
      demand(
        '[ -z "$missing" ]',
        `Not running with the restored data:$missing. Restore those that you have left out, start them, and repeat this step. If all were restored and run, check dataDir and walDir, and ${START_AGAIN}.`,
      ),
      demand(
        'try_write 2>/dev/null || { ! etcdctl alarm list | grep -q NOSPACE || free_space; try_write; }',
        'etcd accepts no writes. If the error is about space, raise --quota-backend-bytes on each member. Then repeat this step.',
      ),
      'echo "All members run with the restored data, and etcd accepts writes."',
    ].join(' &&\n'),
    ')',
  ].join('\n');
}
