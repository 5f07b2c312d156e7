import { shellWord } from '../../../../text/escape';
import { userCommand } from '../../../shared/databases/userCommand';

/** The lines that we send: go on waiting, and run the second command. */
export const GO_ON = 'on';
export const END = 'end';
/** The last number of the line `after`, if the script has waited for `END`. */
export const AS_ASKED = 2;

/**
 * Runs the first command, waits, and runs the second. That also happens if the first fails, if the input ends, or if no
 * line arrives in time. So the pod does not depend on the machine that makes the backup. dash's `read` has no time limit.
 * It prints `before CODE` and `after CODE REASON`. The second command's errors pass through `tail`, because writing to a
 * closed connection would end it.
 */
export function commandScript(before: string, after: string, silenceSeconds: number): string {
  const line = (command: string) => userCommand(command).map(shellWord).join(' ');
  return `trap : PIPE HUP
${line(before)} </dev/null >/dev/null
code=$? reason=0
echo "before $code"
exec 3<&0
while [ $code$reason = 00 ]; do
  sleep ${silenceSeconds} & timer=$!
  (read -r word <&3; kill $timer; case $word in ${GO_ON}) exit 0 ;; ${END}) exit ${AS_ASKED} ;; esac; exit 1) & reader=$!
  wait $timer && kill $reader
  wait $reader; reason=$?
done >/dev/null 2>&1
exec 3>&1
{ ${line(after)} </dev/null 2>&1 >/dev/null 3>&-; echo "after $? $reason" >&3; } |
  { tail -c 1000 || while read -r _; do :; done; } >&2`;
}
