#!/bin/sh
# After a downgrade to release 4046bf5, this version's unit would hide that of the package, and outlive it.
set -e
unit=hadoop-hdfs-journalnode.service
if grep -qs '^# gojn as the JournalNode' /usr/lib/systemd/system/$unit &&
  [ -e /etc/gojn/placed-unit ] && [ "$(cat /etc/systemd/system/$unit)" = "$(cat /etc/gojn/placed-unit)" ]; then
  for link in /etc/systemd/system/*.wants/$unit /etc/systemd/system/*.requires/$unit; do
    [ ! -L "$link" ] || ln -sfn /usr/lib/systemd/system/$unit "$link"
  done
  rm /etc/systemd/system/$unit /etc/gojn/placed-unit
  rmdir /etc/gojn 2>/dev/null || true
  [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
fi
