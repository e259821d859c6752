#!/bin/sh
# Packages that an older debhelper made mask their unit until they are purged.
case $1 in
remove) deb-systemd-helper mask hadoop-hdfs-journalnode.service ;;
purge) deb-systemd-helper unmask hadoop-hdfs-journalnode.service ;;
esac
