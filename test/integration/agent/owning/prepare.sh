#!/bin/sh
# Gives a systemd machine the user "ops", and the scheduler in the argument: systemd or cron.
# Runs as root at each boot, before systemd. /srv/disk has all that outlasts a reboot.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd /srv/disk

[ -e machine-id ] || cp /etc/machine-id .
cp hostname machine-id /etc/

mkdir -p home/ops var/lib/systemd/linger var/spool/cron var/log
install -d -m 1777 var/tmp
install -d -m 1730 -g crontab var/spool/cron/crontabs
# Cron looks for new crontabs only if this folder has changed in another second than it has seen.
touch -d 2000-01-01 var/spool/cron/crontabs
ln -sfn /run var/run
mount --bind home /home
mount --bind var /var

sed -i -E '/^(ops|archive):|:x:470[01]:/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow
groupadd --gid 4700 ops
groupadd --gid 4701 archive
touch joined-groups
useradd --uid 4700 --gid ops --groups "$(cat joined-groups)" --no-create-home --no-log-init ops
chown ops: /home/ops
install -d -m 2770 -g archive /var/archive

: >/etc/environment
ln -sf /usr/share/zoneinfo/UTC /etc/localtime
rm -rf /etc/crontab /etc/cron.d/*
# A container may not set these.
for service in /etc/pam.d/cron /usr/lib/pam.d/systemd-user; do
  rules=$(grep -vE 'pam_(loginuid|limits)' "$service")
  echo "$rules" >"/etc/pam.d/${service##*/}"
done

cd /etc/systemd/system
ln -s /dev/null modprobe@.service
ln -s /dev/null timers.target
if [ "$1" = systemd ]; then
  touch /var/lib/systemd/linger/ops
  services='dbus.service systemd-logind.service user@4700.service'
else
  services=cron.service
  # Only the daemon reads this clock, because cron gives its jobs new variables.
  cat >cron.service <<UNIT
[Service]
Environment=LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1)
Environment=FAKETIME_TIMESTAMP_FILE=/srv/disk/cron-time FAKETIME_NO_CACHE=1 NO_FAKE_STAT=1
InaccessiblePaths=-/usr/sbin/sendmail
ExecStart=/usr/sbin/cron -f -L 15
UNIT
fi
printf 'Requires=%s\nAfter=%s\n' "$services" "$services" >>booted.target
