#!/usr/bin/env bash
. "$(dirname "$0")/../libexec/settings.sh"
for name in namenode datanode journalnode; do
  ssh localhost "$top/sbin/hadoop-daemon.sh" --config "$HADOOP_CONF_DIR" stop $name
done
