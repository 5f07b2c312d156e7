import { Readable } from 'node:stream';
import type { HelperShell } from '../../../core/ports';
import { shellWord } from '../../../text/escape';
import type { DatabaseType } from './databaseType';

/** Runs a command in one container. Its input may never end. */
export type Shell = HelperShell;

/** A script writes `${$}{name}`, because `${` begins an expression of TypeScript. */
export const $ = '$';

const MAX_OUTPUT_BYTES = 64 << 20;

/** Sets `$as` to a program with which root becomes `$uid:$gid`, if the image has one. */
const FIND_WAY = String.raw`for way in "gosu $uid:$gid" "su-exec $uid:$gid" "setpriv --reuid=$uid --regid=$gid --clear-groups" \
  "chroot --userspec=$uid:$gid /"; do
  if $way true >/dev/null 2>&1; then as=$way; break; fi
done`;

/** What the scripts of all types can use. Passwords stay in variables, and are never arguments of a program. */
const FUNCTIONS = String.raw`
say() { printf '%s\t%s\n' "$1" "$2"; }
fail() { printf '%s\n' "$*" >&2; exit 1; }
have() { command -v "$1" >/dev/null 2>&1; }

# Prints the first of these variables that is set, or the file that its twin with _FILE names.
value_of() {
  for name; do
    eval "value=\$$name; file=\$${$}{name}_FILE"
    if [ -n "$value" ]; then printf %s "$value"; return; fi
    if [ -n "$file" ] && [ -r "$file" ]; then cat "$file"; return; fi
  done
}

# Calls the type's "connects" with the configured user and password, and then with each pair of arguments.
try_logins() {
  if [ -n "$login_user$login_variable$login_file" ]; then
    if [ -n "$login_file" ]; then password=$(cat "$login_file"); else password=$(value_of $login_variable); fi
    connects "${$}{login_user:-$1}" "$password" && return
  fi
  tried=
  while [ $# -gt 1 ]; do
    case $tried in *"<$1 $2>"*) ;; *) connects "$1" "$2" && return ;; esac
    tried="$tried<$1 $2>"
    shift 2
  done
  return 1
}

# Sets $uid, $gid and $as, and finds the programs next to the server. Only its own user may look into a process.
find_user() {
  while read -r key first _; do
    case $key in Uid:) uid=$first ;; Gid:) gid=$first ;; esac
  done </proc/$pid/status
  as=
  if [ "$(id -u)" = 0 ] && [ "$uid" != 0 ]; then
    ${FIND_WAY}
  fi
  server=$($as readlink /proc/$pid/exe 2>/dev/null)
  programs=${$}{server%/*}
  [ -z "$programs" ] || PATH=$programs:$PATH
}

# Runs a command until it succeeds. Fails with the end of $run/log if the process $1 has ended before.
wait_for() {
  waited=$1; shift
  until "$@" >/dev/null 2>&1; do
    is_running $waited || fail "$(tail -n 8 "$run/log")"
    sleep 0.1 2>/dev/null || sleep 1
  done
}

# The head of BusyBox copies byte by byte, and an older dd can't count bytes.
first_bytes() {
  dd='dd bs=65536 iflag=count_bytes,fullblock status=none'
  if $dd count=0 </dev/null 2>/dev/null; then $dd count="$1"; else head -c "$1"; fi
}

# A process that nobody has waited for is still listed.
is_running() { grep -q '^State:.[^Z]' /proc/$1/status 2>/dev/null; }
wait_for_end() { while is_running $1; do sleep 0.1 2>/dev/null || sleep 1; done; }

delete_data_files() {
  data_files | while read -r _ pattern; do
    (cd "$data" && IFS= && rm -rf -- ./$pattern) || exit
  done
}
`;

type Variables = Readonly<Record<string, string | number | undefined>>;

/** Returns the command that runs some of a type's functions. */
export function scriptCommand(type: DatabaseType, variables: Variables, calls: string): string[] {
  const lines = Object.entries(variables).map(
    ([name, value = '']) => `${name}=${shellWord(String(value))}`,
  );
  return ['sh', '-c', [FUNCTIONS, type.script, ...lines, calls].join('\n')];
}

const AS_USER = `uid=${$}{0%:*} gid=${$}{0#*:} as=
${FIND_WAY}
[ -z "$as" ] || exec $as "$@"
echo 'The image has neither gosu, su-exec, setpriv nor chroot, so nothing can run as the user of the server.' >&2; exit 1`;

/** For a container in which every command starts as root. @param user `UID:GID` */
export function commandAs(user: string, command: readonly string[]): readonly string[] {
  return user === '0:0' ? command : ['sh', '-c', AS_USER, user, ...command];
}

/** Runs a command with little output to its end. */
export async function runCommand(
  shell: Shell,
  command: readonly string[],
  signal: AbortSignal,
  input: Readable = Readable.from([]),
): Promise<{ code: number; output: string; errors: string }> {
  const running = await shell({ command, input, signal });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of running.output as AsyncIterable<Buffer>)
    if ((bytes += chunk.length) <= MAX_OUTPUT_BYTES) chunks.push(chunk);
  return { ...(await running.end()), output: Buffer.concat(chunks).toString() };
}

/** Splits lines at their tabs. */
export function rowsOf(output: string): string[][] {
  return output.split('\n').flatMap((line) => (line.includes('\t') ? [line.split('\t')] : []));
}
