#!/bin/sh
# The package of release 4046bf5 has the unit below /usr, and the upgrade takes it away. With a copy the service is never without one.
# That of a masked service lies where only gojn-switch looks.
set -e
unit=hadoop-hdfs-journalnode.service
if grep -qs '^# gojn as the JournalNode' /usr/lib/systemd/system/$unit; then
  to=/etc/systemd/system
  if [ -e $to/$unit ] || [ -e /run/systemd/system/$unit ]; then to=/etc/gojn; fi
  mkdir -p $to
  cp /usr/lib/systemd/system/$unit $to/
fi
