#!/usr/bin/env bash
# docker-rootfs.sh <journalnode> <archive> writes the files of the JournalNode image as a tar archive. Every file gets the commit's
# timestamp, which makes the layer reproducible.
set -euo pipefail
binary=$(readlink -f "$1") archive=$(readlink -f "$2")
cd "$(dirname "$0")/.."
uid=8485 # as in docker/Dockerfile

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
umask 022
# A new volume gets the owner of the directory that it is mounted on.
mkdir -p "$root"/{etc/hadoop/conf,usr/bin,opt/hadoop/{bin,etc},data,hadoop/dfs/{journal,journalnode}}
for name in usr/bin/journalnode usr/bin/hdfs opt/hadoop/bin/hdfs; do ln -s /journalnode "$root/$name"; done
ln -s /etc/hadoop/conf "$root/opt/hadoop/etc/hadoop" # container engines follow this link when mounting
install -m 755 "$binary" "$root/journalnode"
install -m 644 docker/hdfs-site.xml "$root/etc/hadoop/conf/hdfs-site.xml"
install -D -m 644 LICENSE "$root/usr/share/doc/gojn/LICENSE"
./scripts/licenses.sh >"$root/usr/share/doc/gojn/copyright"
printf 'root:x:0:0:root:/:/\nhdfs:x:%d:%d:HDFS:/data:/\n' $uid $uid >"$root/etc/passwd"
printf 'root:x:0:\nhadoop:x:%d:\n' $uid >"$root/etc/group"
chmod 750 "$root/data" "$root"/hadoop/dfs/*

time=$(git log -1 --format=%ct 2>/dev/null || echo 0)
same=(--sort=name --format=gnu --numeric-owner --mtime="@$time" -C "$root")
tar "${same[@]}" --owner=0 --group=0 -cf "$archive" journalnode etc opt usr
tar "${same[@]}" --owner=$uid --group=$uid -rf "$archive" data hadoop
