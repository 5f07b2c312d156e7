#!/bin/sh
# Prints the dump of the server with the process ID $pid. It needs functions.sh and the type's script.

read_hints
find_user
login || fail 'No login works any more.'
dump
