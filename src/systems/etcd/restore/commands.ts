// The shell lines of a complete restore. Each list stops at its first failure, and does not end the user's shell.
import { applicableEntries } from '../../../core/sheet';
import { shellWord } from '../../../text/escape';
import { configuredAddresses, TLS_VARIABLES } from '../api/fields';
import type { EtcdEntry } from '../api/fields';

/** What is the same for all members. */
export interface MemberRestore {
  tool: string;
  file: string;
  /** `NAME=PEER_URL` */
  members: readonly string[];
  hasHash: boolean;
  /** Undefined if the tool can't raise the revision. */
  bump: number | undefined;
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

/** A second restore of one backup would otherwise go back to the revision of the first. */
const bumpCheck = ({ tool, file }: MemberRestore) => [
  `revision() { ${tool} snapshot status "$1" 2>/dev/null | cut -d, -f2; }`,
  `ahead=$(($(revision "$data/member/snap/db") + 0 - ($(revision ${file}) + 0)))`,
  demand(
    '[ "$ahead" -le "${bump:-$ahead}" ]',
    'The revision would go back. Use bump=$((ahead + bump)) on all members.',
  ),
];

/** A folder that root has just created does not show which user runs etcd. */
const findOwner = (folders: string) =>
  `owner=$(stat -Lc %u:%g "$data/member" ${folders} 2>/dev/null | grep -v -m 1 ^0: ||\n  { [ ! -e "$data/member" ] && id etcd >/dev/null 2>&1 && echo etcd:; } || echo 0:0)`;

export function memberCommands(
  name: string,
  restore: MemberRestore,
  { dataDir, walDir }: EtcdEntry,
): string {
  const { tool, file, members, hasHash, bump } = restore;
  const urls = members
    .filter((one) => one.startsWith(`${name}=`))
    .map((one) => one.slice(name.length + 1));
  const folders = walDir === undefined ? '"$data"' : '"$data" "$wal"';
  const restoreCommand = applicableEntries([
    `${tool} snapshot restore ${file} --data-dir "$data/restored"`,
    `--name=${shellWord(name)} --initial-advertise-peer-urls=${shellWord(urls.join())}`,
    `--initial-cluster=${shellWord(members.join())}`,
    // A member that was not restored must not be able to join.
    `--initial-cluster-token="$(cksum < ${file})"`,
    bump !== undefined && '${bump:+--bump-revision=$bump} ${bump:+--mark-compacted}',
    !hasHash && '--skip-hash-check',
  ]);
  return [
    `data=${shellWord(dataDir)}`,
    ...(walDir === undefined ? [] : [`wal=${shellWord(walDir)}`]),
    ...(bump === undefined ? [] : [`bump=${bump}`]),
    STOPPED_CHECK,
    walDir === undefined ? USUAL_WAL_CHECK : SEPARATE_WAL_CHECK,
    'rm -rf "$data/restored"',
    DATA_FOLDER_CHECK,
    ...(bump === undefined ? [] : bumpCheck(restore)),
    `(umask 022 && mkdir -p -m 700 ${folders})`,
    findOwner(folders),
    restoreCommand.join(' \\\n  '),
    'chown "$owner" "$data" && chown -R "$owner" "$data/restored"',
    'previous="$data/previous-$(date +%s)"',
    '{ [ ! -e "$data/member" ] || mv "$data/member" "$previous"; }',
    ...(walDir === undefined ? [] : REPLACE_WAL),
    'mv "$data/restored/member" "$data" && rmdir "$data/restored"',
    'echo "Restored, with the owner $owner. If etcd runs as another user, change the owner."',
  ].join(' &&\n');
}

/** A snapshot brings back its alarms, and a database above the quota raises a new alarm at the first write. */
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
    `try_write() { etcdctl alarm disarm && etcdctl put ${CHECK_KEY} ok && etcdctl del ${CHECK_KEY}; }`,
    'free_space() {',
    `  etcdctl compaction --physical --command-timeout=10m "$(etcdctl get ${CHECK_KEY} -w fields | sed -n 's/^"Revision" : //p')"`,
    '  etcdctl defrag --cluster --command-timeout=10m',
    '}',
    `${demand(
      'try_write || { etcdctl alarm list | grep NOSPACE && free_space && try_write; }',
      'etcd accepts no writes. If its space is exceeded, raise --quota-backend-bytes on each member. Then repeat this step.',
    )} &&`,
    'echo "etcd accepts writes."',
    ')',
  ].join('\n');
}
