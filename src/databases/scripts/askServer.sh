#!/bin/sh
# Asks the server with the process ID $pid whether it works. It changes nothing. It needs functions.sh, and the type's
# scripts with "is_starting" and "ask", and perhaps "await_replication" and "ask_as_client".
# serverAnswer.ts describes what it says.

read_hints
find_user
if login; then
  ! have await_replication || await_replication
  ! have ask_as_client || ask_as_client
  ask
elif is_starting; then say starting ''
# It may have become ready in between.
elif login; then ask
elif have ask_without_login; then ask_without_login
else say unknown 'It accepts no login from the environment of its container. Log in with the password from the time of the backup, and set the new one again.'
fi || exit
! have estimate_rows || estimate_rows 2>/dev/null || say rows unknown
