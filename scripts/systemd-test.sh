#!/usr/bin/env bash
# Boots a Debian, installs the JournalNode as docs/install.md says, and looks at what systemd makes of it: ready, stopped, killed,
# badly configured, hung. Arguments: Debian releases, by default bookworm.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

site_xml() { # site_xml <key> <value> ...: the node's hdfs-site.xml
  {
    echo '<configuration>'
    while [ $# -gt 1 ]; do
      echo "<property><name>$1</name><value>$2</value></property>"
      shift 2
    done
    echo '</configuration>'
  } | inside tee /etc/hadoop/conf/hdfs-site.xml >/dev/null
}

comes_up() {
  steps user
  steps configure
  steps start
  expect "it is active" "active running" sysd_state
  expect "the status has addresses" "*no journals yet; RPC 0.0.0.0:8485, HTTP 0.0.0.0:8480" shows StatusText
  expect "the status shows them" "*Status: \"no journals yet; RPC*" sysd status --no-pager "$unit"
  expect "it is the user's process" "hdfs hadoop" inside stat -c '%U %G' "/proc/$(pid)"
  expect "it has no capabilities" "0000000000000000" inside awk '/^CapBnd/ {print $2}' "/proc/$(pid)/status"
  if may_raise_limits; then
    expect "its descriptors" "131072" inside awk '/Max open files/ {print $5}' "/proc/$(pid)/limits"
    expect "it is spared by the kernel" "-900" inside cat "/proc/$(pid)/oom_score_adj"
  else
    echo "SKIPPED its limits: root has no CAP_SYS_RESOURCE here"
  fi
  expect "/health is 200" "HTTP/1.? 200*" ask 8480 /health
  expect "the RPC port answers" "*Hadoop IPC port*" ask 8485 /
  expect "the command finds it well" "*in order*" inside journalnode health --config /etc/hadoop/conf
}
may_raise_limits() { (($((16#$(awk '/^CapBnd/ {print $2}' /proc/self/status))) >> 24 & 1)); }

stops() {
  local before
  before=$(pid)
  inside systemctl reload "$unit"
  await "reload reads the access lists again" "*SIGHUP: access lists*up to date*" log
  expect "in the same process" "active running $before" running_pid
  inside systemctl stop "$unit"
  expect "stopped, and well" "inactive success 143" state_result
  inside systemctl start "$unit"
  inside systemctl kill --kill-who=main -s TERM "$unit"
  await "ended by a signal, and well" "inactive success 143" state_result
  expect "it was not restarted" 0 shows NRestarts
}
state_result() { echo "$(shows ActiveState) $(shows Result) $(shows ExecMainStatus)"; }

# waits_for_journals: a journal whose segment does not open (a pipe without a writer) keeps it from being ready for a while,
# not from serving.
waits_for_journals() {
  local current=/data/1/journal/ns1/current
  inside mkdir -p "$current"
  inside tee "$current/VERSION" >/dev/null <<'END'
namespaceID=4711
clusterID=CID-test
cTime=0
storageType=JOURNAL_NODE
layoutVersion=-66
END
  inside mkfifo "$current/edits_inprogress_0000000000000000001"
  inside chown -R hdfs:hadoop /data/1/journal
  inside systemctl start --no-block "$unit"
  await "it serves while a journal opens" "HTTP/1.? 200*" ask 8480 /livez
  expect "and is not ready" "activating start" sysd_state
  expect "and says so" "opening journals;*" shows StatusText
  await "it is ready all the same" "active running" sysd_state
  expect "and says what it waits for" "no journals yet; waiting for the disk of ns1;*" shows StatusText
  inside timeout 20 dd if=/dev/null of="$current/edits_inprogress_0000000000000000001" 2>/dev/null || true
  await "then it has its journal" "1 journal*: ns1*" shows StatusText
  inside systemctl stop "$unit"
  inside rm -r /data/1/journal/ns1
}

restarts() {
  inside systemctl start "$unit"
  local before
  before=$(pid)
  inside systemctl kill --kill-who=main -s KILL "$unit"
  await "killed, it is restarted" "active running" sysd_state
  await "once" 1 shows NRestarts
  [ "$(pid)" != "$before" ] || fail "it has the same pid"
  await "and serves" "HTTP/1.? 200*" ask 8480 /health
  inside systemctl stop "$unit"
}

refuses() { # bad configuration: failed, with the reason, and left alone
  inside systemctl reset-failed "$unit" || true
  inside cp /etc/hadoop/conf/hdfs-site.xml /root/good.xml
  site_xml dfs.journalnode.edits.dir /data/1/journal dfs.journalnode.rpc-address 127.0.0.1:eight
  expect "a bad address fails the start" "*failed*" sysd start "$unit"
  expect "for good" "failed failed" sysd_state
  expect "with Java's code" "failed exit-code 255" state_result
  expect "and no restart" 0 shows NRestarts
  expect "the log has the reason" "*Failed to start journalnode: dfs.journalnode.rpc-address*" log
  expect "and the status" "failed to start: dfs.journalnode.rpc-address*" shows StatusText
  site_xml dfs.journalnode.edits.dir /etc/journal
  expect "a directory that cannot be written fails the start" "*failed*" sysd start "$unit"
  expect "with its name" "*/etc/journal*" shows StatusText
  inside mv /etc/hadoop/conf /etc/hadoop/away
  expect "so does a configuration directory that is not there" "*failed*" sysd start "$unit"
  expect "with its name" "*--config /etc/hadoop/conf*" shows StatusText
  expect "and no restart" "failed failed" sysd_state
  inside mv /etc/hadoop/away /etc/hadoop/conf
  inside mv /root/good.xml /etc/hadoop/conf/hdfs-site.xml
  inside systemctl reset-failed "$unit"
}

hardened() { # the documented drop-in, then a watchdog that is short enough to see
  inside install -d -o hdfs -g hadoop -m 700 /data/1/journal
  steps strict
  expect "it starts with a read-only file system" "active running" sysd_state
  site_xml dfs.journalnode.edits.dir /data/1/journal/below
  inside systemctl restart "$unit"
  expect "where it makes its directory" "hdfs hadoop" inside stat -c '%U %G' /data/1/journal/below
  inside mkdir -p "/etc/systemd/system/$unit.service.d"
  printf '[Service]\nWatchdogSec=3\n' | inside tee "/etc/systemd/system/$unit.service.d/zz-watchdog.conf" >/dev/null
  inside systemctl daemon-reload
  inside systemctl restart "$unit"
  local before seen
  before=$(pid) seen=$(shows WatchdogTimestampMonotonic)
  for _ in 1 2 3 4 5 6; do # longer than the watchdog's time, in all
    await "the watchdog hears of it" "true" later_than "$seen"
    seen=$(shows WatchdogTimestampMonotonic)
  done
  expect "and lets it be" "$before" pid
  inside systemctl kill --kill-who=main -s STOP "$unit"
  await "a process that hangs is killed" "*Watchdog timeout*" log
  await "and restarted" "active running 1" restarted
  expect "it left its stacks" "*SIGABRT: abort*goroutine*" log
}
later_than() { [ "$(shows WatchdogTimestampMonotonic)" -gt "$1" ] && echo true; }
restarted() { echo "$(sysd_state) $(shows NRestarts)"; }

secure() { # Kerberos under the documented drop-in; no KDC is needed to start
  inside mkdir -p /etc/security/keytabs
  inside tee /etc/security/keytabs/jn.service.keytab <internal/security/kerberos/testdata/jn.keytab >/dev/null
  printf '[libdefaults]\n default_realm = EXAMPLE.COM\n[realms]\n EXAMPLE.COM = {\n  kdc = 127.0.0.1\n }\n' |
    inside tee /etc/hadoop/conf/krb5.conf >/dev/null
  inside chmod 600 /etc/security/keytabs/jn.service.keytab
  site_xml dfs.journalnode.edits.dir /data/1/journal/below hadoop.security.authentication kerberos \
    dfs.journalnode.kerberos.principal jn/localhost@EXAMPLE.COM dfs.journalnode.keytab.file /etc/security/keytabs/jn.service.keytab
  expect "without a krb5.conf it does not start" "*failed*" sysd restart "$unit"
  expect "and says so" "*krb5.conf cannot be read*" shows StatusText
  inside cp /etc/hadoop/conf/krb5.conf /etc/krb5.conf
  expect "nor with root's keytab" "*failed*" sysd restart "$unit"
  expect "and says whose it must be" "*jn.service.keytab*must belong to the user that the node runs as*" shows StatusText
  inside rm /etc/krb5.conf
  steps kerberos
  expect "it starts on a secure cluster" "active running" sysd_state
  expect "with its principal" "*Kerberos is on*jn/localhost@EXAMPLE.COM*" log
}

goes() {
  steps remove-files
  expect "it is gone" "not-found" shows LoadState
  expect "the edits stay" "/data/1/journal/below" inside ls -d /data/1/journal/below
}

make build
for release in "${@:-bookworm}"; do
  new_root "$release"
  make install DESTDIR="$work/root"
  began=$SECONDS
  if boot "$release"; then
    comes_up
    stops
    waits_for_journals
    restarts
    refuses
    hardened
    secure
    [ "$failed" = 0 ] || log | tail -n 60
    goes
  fi
  halt
  echo "Debian $release took $((SECONDS - began)) s"
done
verdict
