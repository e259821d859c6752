#!/usr/bin/env bash
# Follows docs/new-cluster.md on three booted Debian hosts, with gojn's package and real NameNodes.
set -euo pipefail
cd "$(dirname "$0")/.."
hosts=(m1 m2 m3) packages=("$@") # restore-test.sh continues with this cluster, and needs more packages
. scripts/booted-hosts.sh

# site_file <number> prints a site file with the properties of the page's first or second block of XML.
site_file() {
  echo '<configuration>'
  awk -v wanted="$1" '/^```$/ {on = 0} on; /^```xml$/ {on = ++count == wanted}' docs/new-cluster.md
  echo '</configuration>'
}

# follow <host> <block> runs a code block of the page, and ends its output with the exit code.
follow() {
  local code=0
  on "$1" inside bash -c "$(block "$2" new-cluster)" </dev/null 2>&1 || code=$?
  echo "exit $code"
}

# repeat <host> <block> repeats a block while a NameNode is still starting, as the page says.
repeat() {
  local output end=$((SECONDS + patience))
  until output=$(follow "$@") && [[ $output == *'exit 0' || $SECONDS -ge $end ]]; do sleep 1; done
  echo "$output"
}

make package ARCHES="$(dpkg --print-architecture)" >"$scratch/package.log"
make_template "${packages[@]}"
mkdir -p "$work/root/etc/hadoop/conf"
site_file 1 >"$work/root/etc/hadoop/conf/core-site.xml"
site_file 2 >"$work/root/etc/hadoop/conf/hdfs-site.xml"
java_unit hadoop-hdfs-namenode conf namenode
boot_hosts --bind-ro="$PWD/dist:/mnt"

for host in "${hosts[@]}"; do
  on "$host" steps deb /mnt >>"$scratch/apt.log" 2>&1
  expect "the node starts on $host" "*exit 0" follow "$host" journalnode
done
expect "the format works" "*exit 0" follow m1 format
expect "the bootstrap works" "*exit 0" repeat m2 bootstrap
expect "a NameNode becomes active, and status finds nothing wrong" \
  "*3 of 3 nodes receive the active NameNode's edits*nn2 is standby*exit 0" repeat m1 activate
expect "the format refuses when it is repeated" "*exit 1" follow m1 format
expect "and has erased nothing" "*exit 0" follow m1 activate
verdict
