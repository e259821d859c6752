#!/usr/bin/env bash
. "$(dirname "$0")/../libexec/settings.sh"
for name in namenode datanode journalnode; do
  "$top/bin/hdfs" --workers --daemon stop $name
done
