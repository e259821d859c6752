#!/bin/sh
# Starts nothing, because a new node has no edits directory yet. Restarts nothing, because unattended upgrades would restart all
# nodes at once.
set -e
unit=hadoop-hdfs-journalnode.service

# As Bigtop's packages make them, since those may be installed later.
getent group hadoop >/dev/null || groupadd --system hadoop
if ! getent passwd hdfs >/dev/null; then
  getent group hdfs >/dev/null || groupadd --system hdfs
  useradd --system --gid hdfs --groups hadoop --home-dir /var/lib/hadoop-hdfs --no-create-home --shell /bin/bash hdfs
fi

# A deb that was removed and not purged may have left the unit masked. An administrator's mask stays.
if [ "$1" = configure ] && command -v deb-systemd-helper >/dev/null; then
  deb-systemd-helper unmask $unit || true
fi
for other in /etc/systemd/system/$unit /usr/local/lib/systemd/system/$unit; do
  [ ! -e "$other" ] || echo "gojn: $other hides the unit of this package."
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  if systemctl is-active --quiet $unit; then
    echo "gojn: the running JournalNode was not restarted. Restart one node at a time: see 'journalnode safe-to-restart --help'."
  fi
fi
