#!/bin/sh
# To rpm, "replaces" means that a plain `dnf upgrade` removes Bigtop's package, and with it stops the node: on all machines at
# once. So the first installation ($1 is 1) fails while that node runs.
service=hadoop-hdfs-journalnode

bigtop_runs() {
  [ -e /usr/lib/systemd/system/$service.service ] || [ -e /etc/init.d/$service ] || return 1
  { [ -d /run/systemd/system ] && systemctl is-active --quiet $service; } || /etc/init.d/$service status >/dev/null 2>&1
}

if [ "$1" = 1 ] && bigtop_runs; then
  echo "gojn would replace $service, which is running. Stop it first, on one machine at a time." >&2
  exit 1
fi
