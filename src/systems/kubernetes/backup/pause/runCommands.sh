#!/bin/sh
# Runs the command line $before, waits, and runs $after. That also happens if the first fails, if the input ends, or if
# no line arrives in $silence_seconds. So the pod does not depend on the machine that makes the backup.
#
# The line $go_on makes it wait longer, and the line $end ends the wait. It prints "before CODE" and "after CODE REASON".
# The reason is $as_asked if it has waited for $end.
: "${before:?}" "${after:?}" "${silence_seconds:?}" "${go_on:?}" "${end:?}" "${as_asked:?}"

trap : PIPE HUP
eval "$before" </dev/null >/dev/null
code=$? reason=0
echo "before $code"
exec 3<&0
# dash's read has no time limit.
while [ $code$reason = 00 ]; do
  sleep "$silence_seconds" & timer=$!
  (read -r word <&3; kill $timer; case $word in "$go_on") exit 0 ;; "$end") exit "$as_asked" ;; esac; exit 1) & reader=$!
  wait $timer && kill $reader
  wait $reader; reason=$?
done >/dev/null 2>&1
exec 3>&1
# The errors pass through tail, because writing to a closed connection would end the command.
{ eval "$after" </dev/null 2>&1 >/dev/null 3>&-; echo "after $? $reason" >&3; } |
  { tail -c 1000 || while read -r _; do :; done; } >&2
