#!/usr/bin/env bash
# Runs the manual's commands for switching from the Java JournalNode to gojn and back, in a booted Debian with three
# Java JournalNodes and a continuously writing NameNode. The node on 127.0.0.1 is the one that is switched.
# The argument is a Debian release. It must not be older than the host's, because the test uses the host's JDK.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

patience=300 # JVMs start slowly
web=http://127.0.0.1:9870/webhdfs/v1

configure() { # configure <directory> <key> <value>...
  inside mkdir -p "$1"
  xml fs.defaultFS hdfs://127.0.0.1:8020 | inside tee "$1/core-site.xml" >/dev/null
  xml "${@:2}" | inside tee "$1/hdfs-site.xml" >/dev/null
}

daemon() { inside systemd-run --quiet --collect --unit "$1" --uid hdfs --setenv HADOOP_CONF_DIR="/etc/hadoop/$1" hdfs "$2"; }
listing() { in_net curl -sf --noproxy '*' -m 60 "$web/?op=LISTSTATUS&user.name=hdfs"; }

start_cluster() {
  local n conf journal='qjournal://127.0.0.1:8485;127.0.0.2:8485;127.0.0.3:8485/ns1'
  printf '127.0.0.1 localhost %s\n' "$(inside hostname)" | inside tee /etc/hosts >/dev/null
  inside sh -c 'groupadd hadoop && useradd --system --user-group --groups hadoop hdfs && install -d -o hdfs /data /data/1 /data/2 /data/3'
  inside dpkg -i /mnt/bigtop/hadoop-hdfs.deb /mnt/bigtop/$unit.deb
  for n in 1 2 3; do
    [ $n = 1 ] && conf=conf || conf=jn$n
    configure /etc/hadoop/$conf dfs.namenode.shared.edits.dir "$journal" dfs.namenode.edits.dir "$journal" dfs.journalnode.edits.dir /data/$n \
      dfs.journalnode.rpc-address 127.0.0.$n:8485 dfs.journalnode.http-address 127.0.0.$n:8480
    [ $n = 1 ] || daemon jn$n journalnode
  done
  drop_in /etc java.conf User=hdfs ExecStart= 'ExecStart=/usr/bin/hdfs journalnode'
  inside systemctl enable --now $unit
  for n in 1 2 3; do await "Java's node $n is up" "*Hadoop IPC port*" in_net curl -s --noproxy '*' -m 10 127.0.0.$n:8485; done
  # The NameNode keeps no local copy of the edits.
  configure /etc/hadoop/nn dfs.namenode.edits.dir "$journal" dfs.namenode.name.dir /data/name dfs.namenode.http-address 127.0.0.1:9870
  inside runuser -u hdfs -- env HADOOP_CONF_DIR=/etc/hadoop/nn hdfs namenode -format -force >"$scratch/format" 2>&1 ||
    { tail -n 20 "$scratch/format" && exit 1; }
  daemon nn namenode
  await "the NameNode is up" "*FileStatuses*" listing
}

write() { # creates HDFS directories until the file "writing" is removed
  local n=0
  while [ -e "$scratch/writing" ]; do
    n=$((n + 1))
    if in_net curl -sf --noproxy '*' -m 60 -X PUT "$web/d$n?op=MKDIRS&user.name=hdfs" >/dev/null; then
      echo "d$n" >>"$scratch/acknowledged"
    else
      echo "d$n" >>"$scratch/failed"
    fi
    sleep 0.05
  done
}
acknowledged() { wc -l <"$scratch/acknowledged"; }
more_than() { [ "$(acknowledged)" -gt "$1" ] && echo true; }

# counts checks that the switched node is in the quorum, by freezing another node and waiting for more writes to
# succeed.
counts() {
  inside systemctl kill -s STOP jn3
  await "$1 is part of the majority" true more_than $(($(acknowledged) + 10))
  inside systemctl kill -s CONT jn3
}

runbook() {
  local commands
  commands=$(block "$1" from-java)
  inside bash -euxc "$(block shell from-java)"$'\nNODE=127.0.0.1\n'"$commands" </dev/null
}

restart_second() {
  inside systemctl restart jn2
  await "the second node is back" "*Hadoop IPC port*" in_net curl -s --noproxy '*' -m 10 127.0.0.2:8485
}

# refuses <direction> checks that gojn-switch refuses to stop the node just after the second node has restarted.
refuses() {
  local before
  before=$(running_pid && service_files)
  restart_second
  expect "$1 refuses" "*127.0.0.2:8485*an active NameNode may need this node*code 1" inside sh -c "gojn-switch $1 2>&1; echo code \$?"
  expect "and has changed nothing" "$before" echo "$(running_pid && service_files)"
}

# refuses_beside_frozen_peer checks that gojn-switch treats an unresponsive peer as down.
refuses_beside_frozen_peer() {
  inside systemctl kill -s STOP jn3
  expect "to-java refuses beside a frozen peer" "*127.0.0.3:8485*an active NameNode may need this node*code 1" \
    inside sh -c 'gojn-switch to-java 2>&1; echo code $?'
  inside systemctl kill -s CONT jn3
  await_quorum
}
await_quorum() { inside runuser -u hdfs -- journalnode safe-to-restart --config /etc/hadoop/conf --wait --roll; }

# refuses_with_restricted_jmx checks that gojn-switch refuses if only administrators may read a peer's /jmx.
refuses_with_restricted_jmx() {
  local site=/etc/hadoop/jn2/core-site.xml
  inside cp $site $site.open
  xml hadoop.security.authorization true hadoop.security.instrumentation.requires.admin true dfs.cluster.administrators nobody |
    inside tee $site >/dev/null
  restart_second
  expect "to-gojn refuses" "*127.0.0.2:8485*403*nothing was changed*code 1" inside sh -c 'gojn-switch to-gojn 2>&1; echo code $?'
  inside mv $site.open $site
}

command -v curl >/dev/null || lacking "there is no curl"
[ "$(uname -m)" = x86_64 ] || lacking "it installs the package for amd64"
jdk=$(compat-tests/hadoop/jdk.sh 17) || lacking "there is no JDK 17"
binds=(--bind-ro="$scratch/packages:/mnt" --bind-ro="$jdk:/opt/jdk" --bind-ro="$(go run ./compat-tests/fetch 3.4.2):/opt/hadoop")
# Debian's JDK contains symbolic links into these directories.
for settings in /etc/java-*; do [ ! -d "$settings" ] || binds+=(--bind-ro="$settings"); done
make package ARCHES=amd64
stand_ins "$scratch/packages/bigtop"
cp -r dist "$scratch/packages/"
new_root "$1"
install packaging/linux/testdata/hdfs "$work/root/usr/bin/"
boot "$1" "${binds[@]}"
start_cluster
touch "$scratch"/{writing,acknowledged,failed}
write &
writer=$!
await "it writes" true more_than 10
before=$(service_files) java=$(pid) name_node=$(inside systemctl show -P MainPID nn)

expect "there and back are seven commands" 7 grep -vc '^sha256sum' <(block deb && for name in compare replace back; do block $name from-java; done)
steps deb /mnt/dist
expect "the package leaves Java's node alone" "active running $java" running_pid
refuses_with_restricted_jmx
refuses to-gojn
runbook compare
runbook replace
expect "gojn runs" journalnode program
await "its unit has rolled the edits" "*has rolled the edits for 127.0.0.1:8485*" log
counts gojn
refuses_beside_frozen_peer
refuses to-java
runbook back
expect "Java's node runs" java program
expect "with the files that it had" "$before" service_files
runbook back-joined
counts "Java's node"

rm "$scratch/writing"
wait $writer
expect "no write of $(acknowledged) has failed" "" cat "$scratch/failed"
expect "the NameNode has run all the while" "$name_node" inside systemctl show -P MainPID nn
refuses 'to-gojn --no-check' # even while no client is writing
expect "--accept-outage switches all the same" "*gojn runs*" inside gojn-switch to-gojn --accept-outage
inside systemctl kill -s KILL nn
await "the NameNode is killed" not-found inside systemctl show -P LoadState nn
expect "without a NameNode nothing is refused" "*the Java JournalNode runs*" inside gojn-switch to-java
await "Java's node is up" "*Hadoop IPC port*" in_net curl -s --noproxy '*' -m 10 127.0.0.1:8485
inside systemctl stop jn3
daemon nn namenode
await "and reads the edits from this node and one other" "*FileStatuses*" listing
expect "none is lost" "" diff <(sort "$scratch/acknowledged") <(listing | grep -oE '"d[0-9]+"' | tr -d '"' | sort)
[ "$failed" = 0 ] || inside journalctl --no-pager -o cat -n 100
verdict
