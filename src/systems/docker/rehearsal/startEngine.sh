#!/bin/sh
# Starts dockerd with the host name $1, and with the socket $2. It needs hideMachine.sh, so it finds neither this machine's
# containerd and firewalld, nor its plugins and daemon.json.

hostname "$1"
# dockerd raises limits of the kernel, which no namespace separates.
mount -n --bind /proc/sys/kernel /proc/sys/kernel
mount -n -o remount,bind,ro /proc/sys/kernel
exec dockerd --host "$2" --data-root "$HOME/data" --iptables=false --bridge=none --exec-opt native.cgroupdriver=cgroupfs
