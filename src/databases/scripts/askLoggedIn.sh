#!/bin/sh
# Like askServer.sh, in a script that has logged in already.
! have await_replication || await_replication
ask
