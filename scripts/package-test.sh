#!/usr/bin/env bash
# Builds the packages of the last commit. In a booted Debian it installs, upgrades and removes the deb, the rpm and the tarball as
# docs/install.md says, also in place of a stand-in for Bigtop's package, and walks docs/hadoop-scripts.md with the deb's files.
# Arguments: Debian releases. `make package-test` runs it.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

new=9999.0.0 # the version to upgrade to
packages=$scratch/packages

manual_is_tested() {
  local names name
  names=$(sed -nE 's/^<!-- run: (.*) -->$/\1/p' docs/install.md)
  expect "each block of the manual has a name" "$(wc -l <<<"$names")" grep -c '^```sh' docs/install.md
  for name in $names; do
    grep -qE "(steps|block) \"?($name|${name%-*}-\\\$format)\b|^ +walk .*\b$name\b" scripts/*-test.sh || fail "no test runs the block $name"
  done
}

build() {
  local format stand_in
  mkdir -p "$packages/bigtop"
  git clone -q . "$scratch/one"
  block package | (cd "$scratch/one" && bash -eu)
  mv "$scratch/one/dist" "$packages/old"
  old=$("$scratch/one/scripts/version.sh")
  (umask 077 && git clone -q . "$scratch/two" && TZ=Asia/Tokyo make -C "$scratch/two" package)
  expect "another place, time and umask give the same bytes" "" diff -r "$packages/old" "$scratch/two/dist"
  expect "three files for each processor" $((3 * $(wc -w <<<"$ARCHES"))) grep -c gojn "$packages/old/SHA256SUMS"
  git -C "$scratch/one" tag --list | xargs -r git -C "$scratch/one" tag --delete
  git -C "$scratch/one" tag "v$new"
  make -C "$scratch/one" package ARCHES=amd64
  mv "$scratch/one/dist" "$packages/new"
  for format in deb rpm; do
    for stand_in in hadoop-hdfs $unit; do
      go run -C packaging/linux/testdata "$NFPM" package --config $stand_in.yaml --packager $format --target "$packages/bigtop/$stand_in.$format"
    done
  done
}

contents() {
  local arch deb field module
  for arch in $ARCHES; do
    deb=$(echo "$packages"/old/*_"$arch".deb)
    dpkg-deb -x "$deb" "$scratch/$arch"
    expect "$arch: the binary" "*GOARCH=$arch*vcs.revision=$(git rev-parse HEAD)*" go version -m "$scratch/$arch/usr/bin/journalnode"
    for field in Provides Conflicts Replaces; do
      expect "$arch: $field" $unit dpkg-deb --field "$deb" $field
    done
    for module in $(go version -m "$scratch/$arch/usr/bin/journalnode" | awk '$1 == "dep" {print $2}'); do
      grep -qF "==== $module " "$scratch/$arch/usr/share/doc/gojn/copyright" || fail "$arch: no licence of $module"
    done
  done
}

files() { inside find /usr /etc \( -name '*journalnode*' -o -path '*gojn*' \) "$@"; }
modes() { files -printf '%u:%g %m %y\n' | sort -u | xargs; }
data() { inside find /data /etc/hadoop -type f -printf '%p %u %m ' -exec sha256sum {} \; | sort; }
running_version() { inside "/proc/$(pid)/exe" version; }

installs() {
  steps "$format" /mnt/old
  [ "$format" != tarball ] || steps user
  expect "$format: it knows its version" "gojn journalnode $old, *" inside journalnode version
  expect "so does what Hadoop's scripts run" "gojn journalnode $old, *" files -name java -exec {} version \;
  expect "only root may change its files" "root:root 644 f root:root 755 d root:root 755 f" modes
  expect "it is not started" "inactive dead" sysd_state
  expect "nor enabled" disabled shows UnitFileState
  steps configure
  inside tar -xz -C /data/1/journal --strip-components=1 edits/cut <"$(echo storage/testdata/earlier/*-36cef15.tar.gz)"
  inside chown -R hdfs:hadoop /data/1/journal
  steps start
  expect "it serves a journal of the first release" "1 journal*: cut*" shows StatusText
  expect "as its user" "hdfs hadoop" inside stat -c '%U %G' "/proc/$(pid)"
}

changes_to() { # changes_to <directory> <its version> <the version that runs>
  local before
  before=$(pid)
  steps "$format" "$1"
  expect "$2 is installed" "gojn journalnode $2, *" inside journalnode version
  [ "$format" != deb ] || inside needrestart -l -r a
  expect "the node was not restarted" "active running $before" running_pid
  expect "it is still enabled" enabled shows UnitFileState
  expect "and $3" "gojn journalnode $3, *" running_version
  if [ "$format" = deb ]; then # the control: without our file it is needrestart that restarts
    inside mv /etc/needrestart/conf.d/gojn.conf /root/
    inside needrestart -l -r a
    inside mv /root/gojn.conf /etc/needrestart/conf.d/
  else
    inside systemctl restart $unit
  fi
  await "restarted, it is $2" "gojn journalnode $2, *" running_version
  await "with its journal" "1 journal*: cut*" shows StatusText
}

is_removed() {
  local before
  before=$(data)
  if [ "$format" = tarball ]; then steps remove-files; else steps "remove-$format"; fi
  expect "removed, it is stopped" "inactive dead" sysd_state
  expect "no file is left" "" files
  expect "the edits and site files are as they were" "$(grep -v in_use.lock <<<"$before")" grep -v in_use.lock <(data)
}

start_bigtop() {
  if [ "$format" = deb ]; then inside dpkg -i /mnt/bigtop/$unit.deb; else inside rpm -i /mnt/bigtop/$unit.rpm; fi
  inside systemctl daemon-reload
  inside systemctl enable --now $unit
  expect "Bigtop's node runs" sleep inside cat "/proc/$(pid)/comm"
}

takes_over() {
  steps "$format" /mnt/old
  steps start
  expect "$1" "gojn journalnode $old, *" running_version
  steps "remove-$format"
}

replaces_bigtop() {
  local before
  start_bigtop
  steps "bigtop-$format"
  takes_over "gojn runs in its place"
  start_bigtop
  if [ "$format" = rpm ]; then
    before=$(pid)
    expect "the rpm does not replace a running node" "*Stop it first*" steps rpm /mnt/old
    expect "which goes on" "active running $before" running_pid
    inside systemctl stop $unit
  fi
  takes_over "also if the package manager removes Bigtop's package"
  expect "which is gone" not-found shows LoadState
}

spares_site_unit() {
  local before
  inside tee /etc/systemd/system/$unit.service <packaging/linux/testdata/java.service >/dev/null
  inside systemctl daemon-reload
  inside systemctl start $unit
  before=$(pid)
  expect "a site's own unit is named" "*/etc/systemd/system/$unit.service hides*" steps "$format" /mnt/old
  steps "remove-$format"
  expect "and its node left alone" "active running $before" running_pid
}

walk() { # walk <format> [Debian package]...
  format=$1
  new_root "$release" "${@:2}"
  boot "$release" --bind-ro="$packages:/mnt"
  [ "$format" != rpm ] || inside rpm -i /mnt/bigtop/hadoop-hdfs.rpm
  installs
  changes_to /mnt/new $new "$old"
  changes_to /mnt/old "$old" $new
  is_removed
  if [ "$format" != tarball ]; then
    [ "$format" != deb ] || inside dpkg -i /mnt/bigtop/hadoop-hdfs.deb
    replaces_bigtop
    spares_site_unit
  fi
  halt
}

# hadoop_steps <user> <block> runs a block of docs/hadoop-scripts.md, with the stand-in for the scripts of $hadoop in PATH.
hadoop_steps() {
  local commands
  commands=$(block variables hadoop-scripts && block "$2" hadoop-scripts)
  inside runuser -u "$1" -- env PATH="/opt/$hadoop/bin:/opt/$hadoop/sbin:/usr/bin:/bin" bash -euc "cd /; $commands" </dev/null
}

daemon() { inside sh -c 'ps -o user=,args= -p "$(cat /run/hadoop/hadoop-hdfs-journalnode.pid)"'; }
checked() { hadoop_steps hdfs check && echo passes; }

under_scripts() { # under_scripts <stand-in> <the suffix of its blocks>
  hadoop=$1
  hadoop_steps root "enable-$2"
  hadoop_steps hdfs "restart-$2"
  await "$hadoop: its scripts start gojn" "hdfs */usr/bin/journalnode -Dproc_journalnode *" daemon
  await "the manual's check" "*passes" checked
  hadoop_steps root "disable-$2"
  hadoop_steps hdfs "restart-$2"
  await "and Java's node again" "hdfs *jvm -Dproc_journalnode*" daemon
  expect "the .log file has gojn's start and stop" "*JournalNode is up*SHUTDOWN_MSG*" \
    inside sh -c 'cd /var/log/hadoop && cat "hadoop-hdfs-journalnode-$(hostname).log" && rm ./*.log'
}

walk_hadoop_scripts() {
  new_root "$release" procps
  boot "$release" --bind-ro="$packages:/mnt"
  tar -c -C packaging/hadoop/testdata --mode=a+rX . | inside tar -x -C /opt
  steps deb /mnt/old
  steps configure
  inside install -d -o hdfs /run/hadoop /var/log/hadoop
  echo 'export JAVA_HOME=/opt/fakes HADOOP_PID_DIR=/run/hadoop HADOOP_LOG_DIR=/var/log/hadoop HADOOP_IDENT_STRING=hdfs HADOOP_NICENESS=0' |
    inside tee /etc/hadoop/conf/hadoop-env.sh >/dev/null
  under_scripts hadoop2 two
  under_scripts hadoop3 three
  halt
}

[ "$(uname -m)" = x86_64 ] || lacking "it installs the packages for amd64"
manual_is_tested
build
contents
for release in "$@"; do
  walk deb needrestart
  walk rpm rpm
  walk tarball
  walk_hadoop_scripts
done
verdict
