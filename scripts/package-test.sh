#!/usr/bin/env bash
# Builds the packages of the last commit, then installs, upgrades and removes the deb, the rpm and the tarball in a
# booted Debian, following docs/install.md, with and without a fake Bigtop package. It also runs the steps of
# docs/hadoop-scripts.md with the deb. The arguments are Debian releases. Run it with `make package-test`.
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
    grep -qE "(steps|block) \"?($name|${name%-*}-\\\$format)\b|^ +walk .*\b$name\b" scripts/*.sh || fail "no test runs the block $name"
  done
}

build() {
  mkdir -p "$packages"
  git clone -q . "$scratch/one"
  block package | (cd "$scratch/one" && bash -eu)
  mv "$scratch/one/dist" "$packages/old"
  old=$("$scratch/one/scripts/version.sh")
  (umask 077 && git clone -q . "$scratch/two" && TZ=Asia/Tokyo make -C "$scratch/two" package)
  expect "another place, time and umask give the same bytes" "" diff -r "$packages/old" "$scratch/two/dist"
  expect "three files for each processor" $((3 * $(wc -w <<<"$ARCHES"))) grep -c gojn "$packages/old/SHA256SUMS"
  echo $new >"$scratch/one/VERSION"
  git -C "$scratch/one" -c user.name=test -c user.email=test@example.com commit -qam "Release $new"
  make -C "$scratch/one" package ARCHES=amd64
  mv "$scratch/one/dist" "$packages/new"
  stand_ins "$packages/bigtop"
  git -C "$scratch/one" checkout -q "$(./scripts/releases.sh | sed -n 1p)"
  make -C "$scratch/one" package ARCHES=amd64
  mv "$scratch/one/dist" "$packages/released"
  released=$("$scratch/one/scripts/version.sh")

  mkdir "$scratch/archive"
  git archive HEAD | tar -x -C "$scratch/archive"
  make -C "$scratch/archive" package ARCHES=amd64
  expect "an archive knows its version and commit" "gojn journalnode $old, revision $(git rev-parse HEAD), *" "$scratch/archive/bin/journalnode" version
  # shellcheck disable=SC2016 # the inner shell expands it
  expect "and gives the packages of a clone" "" sh -c 'cd "$0" && sha256sum --check --quiet --ignore-missing "$1"' "$scratch/archive/dist" "$packages/old/SHA256SUMS"
}

# dead_links <directory> prints the Markdown links in the directory whose target files do not exist.
dead_links() {
  local page target
  grep -roE --include='*.md' '\]\([[:alnum:]_./-]+[#)]' "$1" | sed 's/:](/:/; s/.$//' | while IFS=: read -r page target; do
    [ -e "${page%/*}/$target" ] || echo "$page: $target"
  done
}

contents() {
  local arch deb field functions module
  functions=$(grep -om1 '/usr/[a-z/]*/namenode-functions\.sh' docs/operations.md)
  for arch in $ARCHES; do
    deb=$(echo "$packages"/old/*_"$arch".deb)
    dpkg-deb -x "$deb" "$scratch/$arch"
    expect "$arch: the binary" "*GOARCH=$arch*" go version -m "$scratch/$arch/usr/bin/journalnode"
    grep -q "$(git rev-parse HEAD)" "$scratch/$arch/usr/bin/journalnode" || fail "$arch: the binary lacks its commit"
    expect "$arch: the functions that the manual names" "has_list*safe_mode_ends" \
      bash -euc ". '$scratch/$arch$functions' && declare -F has_list safe_mode_ends"
    expect "$arch: no dead link in the manual" "" dead_links "$scratch/$arch/usr/share/doc/gojn"
    expect "$arch: the deb's version" "$old-1" dpkg-deb --field "$deb" Version
    for field in Provides Conflicts Replaces Breaks; do
      expect "$arch: no $field" "" dpkg-deb --field "$deb" $field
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
  expect "$format: it knows its version" "gojn journalnode $old, *" inside journalnode version
  expect "so does what Hadoop's scripts run" "gojn journalnode $old, *" files -name java -exec {} version \;
  expect "only root may change its files" "root:root 644 f root:root 755 d root:root 755 f" modes
  expect "it is not started" "inactive dead" sysd_state
  expect "nor enabled" disabled shows UnitFileState
  configure_node
  inside tar -xz -C /data/1/journal --strip-components=1 edits/cut <"$(echo storage/testdata/earlier/*-36cef15.tar.gz)"
  inside chown -R hdfs:hadoop /data/1/journal
  steps start
  expect "it serves a journal of the first release" "1 journal*: cut*" shows StatusText
  expect "as its user" "hdfs hdfs" inside stat -c '%U %G' "/proc/$(pid)"
  obeys "$format, newly installed" journalnode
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
  if [ "$format" = deb ]; then # as a control, check that needrestart does restart the node without gojn.conf
    inside mv /etc/needrestart/conf.d/gojn.conf /root/
    inside needrestart -l -r a
    inside mv /root/gojn.conf /etc/needrestart/conf.d/
  else
    inside systemctl restart $unit
  fi
  await "restarted, it is $2" "gojn journalnode $2, *" running_version
  await "with its journal" "1 journal*: cut*" shows StatusText
}

remove() { if [ "$format" = tarball ]; then steps remove-files; else steps "remove-$format"; fi; }

is_removed() {
  local before
  before=$(data)
  remove
  expect "removed, it is stopped" "inactive dead" sysd_state
  expect "no file is left" "" files
  expect "the edits and site files are as they were" "$(grep -v in_use.lock <<<"$before")" grep -v in_use.lock <(data)
}

add() { if [ "$format" = rpm ]; then inside rpm -i "/mnt/bigtop/$1.rpm"; else inside dpkg -i "/mnt/bigtop/$1.deb"; fi; }
erase_bigtop() { if [ "$format" = rpm ]; then inside rpm --erase $unit; else inside dpkg --purge $unit; fi; }

put() { steps "$format" "/mnt/$1"; } # put <old, new or released> installs that version

# from_release upgrades a running node from the last release, and then downgrades it again.
from_release() {
  local before place
  put released
  steps start
  before=$(pid) place=$(shows FragmentPath)
  put old
  expect "$format: the node of $released runs through the upgrade" "active running $before" running_pid
  expect "the unit is replaced in its place" "$place" shows FragmentPath
  expect "by the new one" "" inside sh -c "cmp $place \$(find /usr -path '*/share/gojn/$unit.service')"
  expect "which reloads it" "" sysd reload $unit
  restart_machine
  await "and starts at boot" "gojn journalnode $old, *" running_version
  obeys "upgraded from $released" journalnode
  before=$(pid)
  put released
  expect "it runs through the downgrade" "active running $before" running_pid
  restart_machine
  await "and starts at boot" "gojn journalnode $released, *" running_version
  is_removed
}

# while_masked [--runtime] upgrades a masked service from the last release.
while_masked() {
  put released
  steps start
  inside systemctl mask --now "$@" $unit
  put old
  expect "$format: after mask $*, it does not start after the upgrade" nothing start_anew
  inside systemctl unmask "$@" $unit
  expect "unmasked, it does" "journalnode journalnode enabled" echo "$(start_anew) $(node)"
  is_removed
}

# over_bigtop checks that a service switched by this version or by the last release keeps using gojn until it is switched back.
over_bigtop() {
  local javas
  add $unit
  drop_in /usr/lib vendor.conf ExecStart= 'ExecStart=/bin/sleep 3601'
  inside systemctl enable --now $unit
  put old
  obeys "$format, before the switch" sleep
  javas=$(service_files)
  inside gojn-switch to-gojn --accept-outage
  obeys "after the switch" journalnode
  inside gojn-switch to-java --accept-outage
  obeys "after the switch back" sleep
  expect "Java's service is as it was" "$javas" service_files

  put released
  inside gojn-switch to-gojn --accept-outage
  put old
  obeys "switched by $released" journalnode
  inside gojn-switch to-java --accept-outage
  expect "and switched back by this version" "sleep enabled $javas" echo "$(node) $(service_files)"
  put released
  inside gojn-switch to-gojn --accept-outage
  edit --full
  put old
  expect "an edited unit in /etc stays through the upgrade" "1 journalnode" echo "$(edits) $(start_anew)"
  inside systemctl revert $unit
  expect "and revert gives gojn's own" "0 journalnode" echo "$(edits) $(start_anew)"

  inside systemctl mask $unit || true
  remove
  expect "removed while masked, it leaves the mask" "inactive dead nothing" echo "$(sysd_state) $(start_anew)"
  inside systemctl unmask $unit
  expect "and Java's service below that" "sleep $javas" echo "$(start_anew) $(service_files)"
  erase_bigtop
  inside rm -r /usr/lib/systemd/system/$unit.service.d
}

# foreign_usr_local <mount option> tests a shared /usr/local that is not yet mounted when systemd reads its units.
foreign_usr_local() {
  add $unit
  inside systemctl daemon-reload
  inside systemctl enable --now $unit
  inside mkdir -p /srv/shared
  inside mount -o "bind,$1" /srv/shared /usr/local
  put old
  inside gojn-switch to-gojn --accept-outage
  expect "$format: nothing is written to a /usr/local that is mounted $1" "" inside ls -A /srv/shared
  obeys "there" journalnode
  restart_machine
  await "gojn starts at boot without it" "journalnode enabled" node
  remove
  expect "removed, it gives the service back" "sleep enabled" node
  erase_bigtop
  expect "and leaves no file" "" files
}

# manager <directory> <argument>... runs apt-get or dnf with the packages in the directory as the only repository.
manager() {
  inside sh -c "rm -rf /srv/repo /var/cache/dnf && mkdir /srv/repo && cp $1/*.$format /srv/repo"
  if [ "$format" = rpm ]; then
    inside createrepo_c -q /srv/repo
    inside dnf -y --releasever 1 --repofrompath local,/srv/repo --repo local --nogpgcheck "${@:2}"
  else
    local only=(-o Dir::Etc::SourceList=/srv/repo/sources.list -o Dir::Etc::SourceParts=- -o Dir::State::Lists=/srv/repo/lists)
    inside sh -c 'cd /srv/repo && mkdir -p lists/partial && apt-ftparchive packages . >Packages &&
      echo "deb [trusted=yes] file:/srv/repo ./" >sources.list'
    inside apt-get -qq "${only[@]}" update
    inside env DEBIAN_FRONTEND=noninteractive apt-get -y "${only[@]}" "${@:2}"
  fi
}

beside_bigtop() {
  local before javas upgrade=upgrade
  [ "$format" = rpm ] || upgrade=dist-upgrade
  add $unit
  inside systemctl daemon-reload
  inside systemctl enable --now $unit
  before=$(pid) javas=$(service_files)
  manager /mnt/old $upgrade
  expect "$format: an upgrade of the machine does not bring gojn" "" inside sh -c 'command -v journalnode'
  manager /mnt/old install gojn
  manager /mnt/new $upgrade
  expect "gojn is installed and upgraded from a repository" "gojn journalnode $new, *" inside journalnode version
  expect "Java's node runs on" "active running $before $javas" echo "$(running_pid) $(service_files)"
  steps "remove-$format"
  expect "also if gojn is removed" "active running $before $javas" echo "$(running_pid) $(service_files)"

  steps "$format" /mnt/old
  inside gojn-switch to-gojn --accept-outage
  before=$(pid)
  steps "$format" /mnt/new
  expect "after the switch, gojn runs through an upgrade" "$before journalnode enabled" echo "$(pid) $(node)"
  steps "remove-$format"
  expect "removed, it gives the service back" "sleep enabled $javas" echo "$(node) $(service_files)"

  steps "$format" /mnt/old
  inside gojn-switch to-gojn --accept-outage
  steps "bigtop-$format"
  expect "Bigtop's package is removed" "" inside find /usr/lib/systemd /lib/systemd -name "$unit*"
  expect "and gojn runs" "journalnode enabled" node
  restart_machine
  await "also after a reboot" "journalnode enabled" node
  steps "remove-$format"
  expect "then nothing is left of the service" not-found shows LoadState
}

spares_site_unit() {
  local before
  inside tee /etc/systemd/system/$unit.service <packaging/linux/testdata/java.service >/dev/null
  inside systemctl daemon-reload
  inside systemctl enable --now $unit
  before="$(running_pid) $(service_files)"
  expect "a site's own unit is named" "*$unit.service exists and stays*" steps "$format" /mnt/old
  expect "and left alone" "$before" echo "$(running_pid) $(service_files)"
  remove
  expect "also by the removal" "$before" echo "$(running_pid) $(service_files)"
}

walk() { # walk <format> [Debian package]...
  format=$1
  new_root "$release" "${@:2}"
  boot "$release" --bind-ro="$packages:/mnt"
  add hadoop-hdfs
  installs
  changes_to /mnt/new $new "$old"
  changes_to /mnt/old "$old" $new
  is_removed
  from_release
  while_masked
  while_masked --runtime
  over_bigtop
  case $format in
  deb) foreign_usr_local rw ;;
  rpm) foreign_usr_local ro ;;
  esac
  [ "$format" = tarball ] || beside_bigtop
  spares_site_unit
  halt
}

# hadoop_steps <user> <block> runs a code block of docs/hadoop-scripts.md, with the fake scripts for $hadoop in PATH.
hadoop_steps() {
  local commands
  commands=$(block variables hadoop-scripts && block "$2" hadoop-scripts)
  inside runuser -u "$1" -- env PATH="/opt/$hadoop/bin:/opt/$hadoop/sbin:/usr/bin:/bin" bash -euc "cd /; $commands" </dev/null
}

# shellcheck disable=SC2016 # the inner shell expands it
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
  # shellcheck disable=SC2016 # the inner shell expands it
  expect "the .log file has gojn's start and stop" "*JournalNode is up*SHUTDOWN_MSG*" \
    inside sh -c 'cd /var/log/hadoop && cat "hadoop-hdfs-journalnode-$(hostname).log" && rm ./*.log'
}

walk_hadoop_scripts() {
  new_root "$release" procps
  boot "$release" --bind-ro="$packages:/mnt"
  tar -c -C packaging/hadoop/testdata --mode=a+rX . | inside tar -x -C /opt
  steps deb /mnt/old
  configure_node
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
  walk deb needrestart apt-utils
  walk rpm rpm dnf createrepo-c
  walk tarball
  walk_hadoop_scripts
done
verdict
