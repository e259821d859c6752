#!/bin/sh
# Stops the node if the package goes for good: dpkg then passes "remove", and rpm 0. The edits, the site files and the user stay.
set -e
unit=hadoop-hdfs-journalnode.service
[ "$1" = remove ] || [ "$1" = 0 ] || exit 0

if [ ! -d /run/systemd/system ]; then
  [ -e /etc/systemd/system/$unit ] || systemctl disable $unit 2>/dev/null || true
elif systemctl show --property ExecStart $unit | grep -q '=/usr/bin/journalnode '; then # a site's own unit may run Java's node
  systemctl stop $unit
  systemctl disable $unit || true
fi
