#!/bin/sh
# The package of release 4046bf5 has the unit below /usr, and the upgrade takes it away. With a copy the service is never without one.
set -e
unit=hadoop-hdfs-journalnode.service
if grep -qs '^# gojn as the JournalNode' /usr/lib/systemd/system/$unit && [ ! -e /etc/systemd/system/$unit ]; then
  mkdir -p /etc/systemd/system
  cp /usr/lib/systemd/system/$unit /etc/systemd/system/
fi
