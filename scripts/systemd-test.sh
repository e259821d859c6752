#!/usr/bin/env bash
# Boots Debian, installs gojn following docs/install.md, and checks how systemd handles a node that is ready, stopped,
# killed, misconfigured or hung. It then switches between a fake Java service and gojn.
# Arguments: Debian releases, by default bookworm.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

site_xml() { xml "$@" | inside tee /etc/hadoop/conf/hdfs-site.xml >/dev/null; }

comes_up() {
  inside gojn-switch install
  configure_node
  steps start
  expect "it is active" "active running" sysd_state
  expect "the status has addresses" "*no journals yet; RPC 0.0.0.0:8485, HTTP 0.0.0.0:8480" shows StatusText
  expect "the status shows them" "*Status: \"no journals yet; RPC*" sysd status --no-pager "$unit"
  expect "it is the user's process" "hdfs hdfs" inside stat -c '%U %G' "/proc/$(pid)"
  expect "in the group hadoop, too" "*[[:space:]]$(inside getent group hadoop | cut -d: -f3) *" inside grep ^Groups "/proc/$(pid)/status"
  # shellcheck disable=SC2016 # awk reads the field
  expect "it has no capabilities" "0000000000000000" inside awk '/^CapBnd/ {print $2}' "/proc/$(pid)/status"
  expect "/health is 200" "HTTP/1.? 200*" ask 8480 /health
  expect "the RPC port answers" "*Hadoop IPC port*" ask 8485 /
  expect "the command finds it well" "*in order*" inside journalnode health --config /etc/hadoop/conf
}

# limits checks the unit's resource limits. It boots the system in User-mode Linux, because raising limits requires
# CAP_SYS_RESOURCE, which root lacks in many containers.
limits() {
  power_off
  cat >"$work/root/etc/systemd/system/limits.service" <<END
[Unit]
Requires=$unit.service
After=$unit.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'cd /proc/\$\$(systemctl show -P MainPID $unit) && cat comm limits oom_score_adj >/limits'
END
  ./scripts/user-mode-linux.sh rw rootflags="$work/root" init=/lib/systemd/systemd systemd.unit=limits.service >"$work/console"
  [ -e "$work/root/limits" ] || cat "$work/console"
  expect "its descriptors" "journalnode*Max open files +( )131072 +( )131072 *" cat "$work/root/limits"
  expect "it is spared by the kernel" "-900" tail -n 1 "$work/root/limits"
  rm -f "$work/root/limits" "$work/root/etc/systemd/system/limits.service"
  boot "${booted_with[@]}"
}

stops() {
  local before
  before=$(pid)
  inside systemctl reload "$unit"
  await "reload reads the access lists again" "*access lists*up to date*" log
  expect "in the same process" "active running $before" running_pid
  inside systemctl stop "$unit"
  expect "stopped, and well" "inactive success 143" state_result
  inside systemctl start "$unit"
  inside systemctl kill --kill-who=main -s TERM "$unit"
  await "ended by a signal, and well" "inactive success 143" state_result
  expect "it was not restarted" 0 shows NRestarts
}
state_result() { echo "$(shows ActiveState) $(shows Result) $(shows ExecMainStatus)"; }

reloads() {
  local conf=/etc/hadoop/conf before
  xml hadoop.security.authorization true | inside tee $conf/core-site.xml >/dev/null
  xml security.qjournal.service.protocol.acl hdfs | inside tee $conf/hadoop-policy.xml >/dev/null
  inside chown root:hdfs $conf/core-site.xml
  inside chown root:hadoop $conf/hadoop-policy.xml
  inside chmod 640 $conf/{core-site,hadoop-policy}.xml
  expect "it reads files of both its groups" "" sysd start $unit
  before=$(pid)
  expect "a good list is reloaded" "" sysd reload $unit
  echo '<configuration' | inside tee $conf/hadoop-policy.xml >/dev/null
  expect "reload fails if the node refuses the list" "*failed*" sysd reload $unit
  await "the log says why" "*not reloaded: *hadoop-policy.xml*" log
  expect "and the node goes on" "active running $before" running_pid
  inside rm $conf/{core-site,hadoop-policy}.xml
  inside systemctl stop $unit
}

wiped_journal() { # wiped_journal <its current directory> makes a journal that is formatted and has no epochs
  inside mkdir -p "$1"
  printf '%s\n' namespaceID=4711 clusterID=CID-test cTime=0 storageType=JOURNAL_NODE layoutVersion=-66 | inside tee "$1/VERSION" >/dev/null
  inside chown -R hdfs:hadoop /data/1/journal
}

# waits_for_journals checks that a journal that hangs while opening delays the node's readiness for a limited time, but
# does not stop the node from serving. A FIFO in place of the epoch file causes the hang.
waits_for_journals() {
  local current=/data/1/journal/ns1/current
  wiped_journal $current
  inside mkfifo "$current/last-promised-epoch"
  inside chown -R hdfs:hadoop /data/1/journal
  inside systemctl start --no-block "$unit"
  await "it serves while a journal opens" "HTTP/1.? 200*" ask 8480 /livez
  expect "and is not ready" "activating start" sysd_state
  expect "and says so" "opening journals;*" shows StatusText
  await "it is ready all the same" "active running" sysd_state
  expect "and says what it waits for" "no journals yet; waiting for the disk of ns1;*" shows StatusText
  # shellcheck disable=SC2016 # the inner shell expands the variables
  inside sh -c 'exec 3<>"$0" && rm "$0" && echo 1 >"$0" && echo 1 >&3' "$current/last-promised-epoch"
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

# starts_despite_roll checks that the node runs whatever becomes of ExecStartPost. The other nodes are down, so that
# command cannot succeed.
starts_despite_roll() {
  local before
  inside cp /etc/hadoop/conf/hdfs-site.xml /root/good.xml
  site_xml dfs.journalnode.edits.dir /data/1/journal dfs.namenode.shared.edits.dir 'qjournal://127.0.0.1:8485;127.0.0.1:1;127.0.0.1:2/ns1'
  drop_in /etc watchdog.conf WatchdogSec=5 TimeoutSec=12 # shorter than ExecStartPost
  restart_machine
  expect "it starts at boot while the other nodes are down" "active running 0" restarted
  await "and logs why it has waited" "*no: ns1: *127.0.0.1:1: is not running*" log

  begin_roll
  before=$(pid)
  expect "the node serves in the meantime" "HTTP/1.? 200*" ask 8480 /livez
  inside sh -c "kill -STOP $(roll_pid)"
  await "it keeps running if the command hangs" "active running $before" running_pid
  await "which is killed" "" roll_pid

  begin_roll
  inside systemctl stop $unit
  expect "it can be stopped in the meantime" "inactive success 143" state_result
  begin_roll
  inside systemctl kill --kill-who=main -s KILL $unit
  await "it is restarted if it crashes in the meantime" "active running 1" restarted

  inside mv /usr/bin/timeout /root/
  expect "it starts if the command cannot be run" journalnode start_anew
  inside mv /root/timeout /usr/bin/
  inside systemctl stop $unit
  inside mv /root/good.xml /etc/hadoop/conf/hdfs-site.xml
  drop_in /etc watchdog.conf
}
roll_pid() { inside pidof -o "$(pid)" journalnode; }
begin_roll() {
  inside systemctl stop $unit
  inside systemctl start --no-block $unit
  await "ExecStartPost begins" "activating start-post" sysd_state
  await "and runs the command" "+([0-9])" roll_pid
}

# refuses checks that a bad configuration fails the service with an explanation, and that systemd does not restart it.
refuses() {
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

# hardened tests the manual's hardening drop-in, and then a watchdog with a short timeout.
hardened() {
  inside install -d -o hdfs -g hadoop -m 700 /data/1/journal
  steps strict
  expect "it starts with a read-only file system" "active running" sysd_state
  site_xml dfs.journalnode.edits.dir /data/1/journal/below
  inside systemctl restart "$unit"
  expect "where it makes its directory" "hdfs hdfs" inside stat -c '%U %G' /data/1/journal/below
  inside mkdir -p "/etc/systemd/system/$unit.service.d"
  printf '[Service]\nWatchdogSec=3\n' | inside tee "/etc/systemd/system/$unit.service.d/zz-watchdog.conf" >/dev/null
  inside systemctl daemon-reload
  inside systemctl restart "$unit"
  local before seen
  before=$(pid) seen=$(shows WatchdogTimestampMonotonic)
  for _ in 1 2 3 4 5 6; do # six keep-alive messages take longer than the watchdog timeout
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

# secure checks that the node starts with the manual's Kerberos drop-in. Startup does not need a KDC.
secure() {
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
  expect "and says whose it must be" "*jn.service.keytab*make the JournalNode user the keytab's owner*" shows StatusText
  inside rm /etc/krb5.conf
  steps kerberos
  expect "it starts on a secure cluster" "active running" sysd_state
  expect "with its principal" "*Kerberos is on*jn/localhost@EXAMPLE.COM*" log
}

# has_slack checks the setting with which the benchmarks run.
has_slack() { expect "its timer slack" "1000000" inside cat "/proc/$(pid)/timerslack_ns"; }

# backs_up checks that the service can write to the target of the manual's recipe. There is no NameNode, so it saves no fsimage.
backs_up() {
  site_xml dfs.journalnode.edits.dir /data/1/journal/below dfs.namenode.shared.edits.dir qjournal://localhost:8485/ns1
  inside bash -euc "$(block backup-service backup | sed 's|/usr/share|/usr/local/share|')"
  await "the backup service runs" "active" inside systemctl is-active gojn-backup
  expect "and can write to its target" "" inside runuser -u hdfs -- touch /backup/hdfs/probe
  inside systemctl disable --now gojn-backup
  site_xml dfs.journalnode.edits.dir /data/1/journal/below
}

goes() {
  steps remove-files
  expect "it is gone" "not-found" shows LoadState
  expect "the edits stay" "/data/1/journal/below" inside ls -d /data/1/journal/below
}

etc_unit=/etc/systemd/system/$unit.service
switch() { inside gojn-switch "$@" 2>&1 && echo "code 0" || echo "code $?"; }

# as_219 simulates systemd 219 by removing the settings that affect startup and that this version ignores.
as_219() {
  inside rm -r /var/lib/$unit
  inside sed -i -e /^StateDirectory/d -e 's/@system-service //' "$(shows FragmentPath)"
  inside systemctl daemon-reload
  expect "it starts without StateDirectory and @system-service" "" sysd start $unit
  expect "and reloads" "" sysd reload $unit
  expect "and passes the check" "*code 0" switch check
  drop_in /etc short.conf TimeoutSec=15
  expect "a short timeout is harmless here" "!(*short.conf*)" switch check
  # shellcheck disable=SC2016 # the inner shell expands the arguments
  inside install /dev/stdin /usr/local/bin/systemctl < <(printf '%s\n' '#!/bin/sh' \
    'if [ "$1" = --version ]; then echo systemd 219; else exec /bin/systemctl "$@"; fi')
  expect "but not in that version" "*warning: *short.conf*code 0" switch check
  inside rm /usr/local/bin/systemctl "$etc_unit.d/short.conf"
  expect "an upgrade keeps an edited unit" "*was edited and stays*" switch install
  inside systemctl stop $unit
  inside cp /usr/local/share/gojn/$unit.service "$(shows FragmentPath)"
  inside systemctl daemon-reload
}

# sites_own installs a locally written Java unit, with drop-ins that would each break gojn.
sites_own() {
  inside gojn-switch uninstall
  inside rm -rf $etc_unit.d /etc/default/$unit
  site_xml dfs.journalnode.edits.dir /data/1/journal/below
  inside tee $etc_unit <packaging/linux/testdata/java.service >/dev/null
  drop_in /etc java.conf ExecStart= 'ExecStart=/bin/sleep 3601'
  drop_in /usr/lib vendor.conf Type=simple User=nobody
  inside chmod 600 $etc_unit.d/java.conf
  inside systemctl enable --now $unit
  javas=$(service_files)
}
is_javas() { expect "$1" "sleep enabled $javas" echo "$(node) $(service_files)"; }
is_gojns() { expect "$1" "journalnode enabled hdfs" echo "$(node) $(shows User)"; }

switches() {
  local before
  before=$(pid)
  expect "an installation leaves a site's unit" "*stays as it is*code 0" switch install
  inside chown root /data/1/journal/below
  expect "the check runs as the service's user" "*failed *directory*nothing was changed*code 1" switch to-gojn --accept-outage
  inside chown hdfs /data/1/journal/below
  echo 'JOURNALNODE_ARGS=-D dfs.journalnode.rpc-address=127.0.0.1:eight' | inside tee /etc/default/$unit >/dev/null
  expect "and with its options" "*failed *rpc-address*code 1" switch to-gojn --accept-outage
  expect "Java's node was not touched" "active running $before" running_pid
  expect "if gojn does not start" "*gojn does not start*rpc-address*code 1" switch to-gojn --accept-outage --no-check
  is_javas "Java's service is back"
  inside rm /etc/default/$unit

  inside systemd-run --quiet --unit jvm --setenv HADOOP_CONF_DIR=/opt/conf sh -c 'sleep 3600; :' -Dproc_journalnode
  await "the check compares with Java's process" "*failed *reads /opt/conf*code 1" switch check
  inside systemctl stop jvm
  expect "no check leaves a unit" "" inside find /run -maxdepth 3 -name 'gojn-check*'

  expect "without a list of nodes it cannot tell, and refuses" "*shared.edits.dir*nothing was changed*--accept-outage*code 1" switch to-gojn
  expect "it switches" "*ok *saved*java.conf*gojn runs*code 0" switch to-gojn --accept-outage
  is_gojns "to gojn, without Java's drop-ins"
  before=$(pid)
  expect "a second switch" "*already*code 0" switch to-gojn --accept-outage
  expect "does nothing" "active running $before" running_pid
  restart_machine
  await "after a reboot it is gojn" "journalnode enabled" node
  drop_in /etc gojn.conf WatchdogSec=30
  expect "it switches back" "*code 0" switch to-java --accept-outage
  is_javas "to what was there"
  expect "a second switch back does nothing" "*nothing to do*code 0" switch to-java --accept-outage
  inside gojn-switch to-gojn --accept-outage --no-check
  expect "gojn's drop-ins come back with it" 30s shows WatchdogUSec
  inside gojn-switch to-java --accept-outage
  is_javas "and go with it"
}

# withheld_vote checks that gojn-switch does not start the Java JournalNode on a journal that gojn keeps out of
# failovers. The journal is in a per-nameservice edits directory whose setting contains a variable.
withheld_vote() {
  local edits=/data/1/journal/of-ns2 before
  local current=$edits/ns2/current
  inside cp /etc/hadoop/conf/hdfs-site.xml /root/good.xml
  # shellcheck disable=SC2016 # the node expands the variable
  site_xml dfs.nameservices ns1,ns2 dfs.journalnode.edits.dir /data/1/journal/below disk /data/1 dfs.journalnode.edits.dir.ns2 '${disk}/journal/of-ns2'
  wiped_journal $current
  echo 'JOURNALNODE_ARGS=-D dfs.journalnode.rpc-address=127.0.0.1:eight' | inside tee /etc/default/$unit >/dev/null
  expect "undoing a failed switch only warns" "*gojn does not start*can lose acknowledged edits*the Java JournalNode runs*code 1" switch to-gojn --accept-outage --no-check
  is_javas "and goes back"
  inside rm /etc/default/$unit

  inside gojn-switch to-gojn --accept-outage --no-check
  before=$(pid)
  expect "the way back is refused" "*$edits/ns2 does not vote*nothing was changed*--roll*journalnode status*code 1" switch to-java --accept-outage
  expect "before gojn is stopped" "active running $before" running_pid
  inside chmod -x /usr/local/bin/journalnode
  expect "also if gojn cannot run" "*Permission denied*does not confirm*nothing was changed*code 1" switch to-java --accept-outage
  inside chmod +x /usr/local/bin/journalnode
  expect "the refusal has an override" "*does not vote*the Java JournalNode runs*code 0" switch to-java --accept-outage --accept-loss
  is_javas "which goes back"

  inside gojn-switch to-gojn --accept-outage --no-check
  drop_in /etc kill.conf "ExecStopPost=+/bin/sh -c 'kill -KILL \$\$(cat /run/switch.pid)'"
  inside sh -c 'echo $$ >/run/switch.pid && exec gojn-switch to-java --accept-outage --accept-loss' || true
  await "an interrupted way back is refused too" "*does not vote*to-gojn puts gojn back*code 1" switch to-java --accept-outage
  inside rm /etc/gojn/$unit.service.d/kill.conf
  inside gojn-switch to-gojn --accept-outage
  expect "a removal succeeds" "*does not vote*stopped and disabled*code 0" switch uninstall
  expect "and Java's node does not start" "inactive dead disabled $etc_unit" echo "$(sysd_state) $(shows UnitFileState) $(shows FragmentPath)"

  echo 5 | inside runuser -u hdfs tee $current/last-{promised,writer}-epoch >/dev/null
  inside systemctl enable --now $unit
  inside gojn-switch to-gojn --accept-outage --no-check
  drop_in /etc copy.conf "ExecStop=/bin/sh -c 'echo 4 >$current/last-writer-epoch'"
  expect "a vote that is lost at the stop counts" "*does not vote*gojn runs*stays gojn's*code 1" switch to-java --accept-outage
  is_gojns "and gojn runs again"
  inside rm $etc_unit.d/copy.conf
  inside systemctl daemon-reload
  inside cp $current/gojn.refused $current/last-writer-epoch
  inside chmod -x /usr/local/bin/journalnode
  expect "a gojn that cannot run does not confirm the vote" "*does not confirm*nothing was changed*code 1" switch to-java --accept-outage
  expect "which the override accepts" "*does not confirm*the Java JournalNode runs*code 0" switch to-java --accept-outage --accept-loss
  inside chmod +x /usr/local/bin/journalnode
  inside gojn-switch to-gojn --accept-outage --no-check
  echo 'JOURNALNODE_ARGS=-D dfs.journalnode.rpc-address=127.0.0.1:eight' | inside tee /etc/default/$unit >/dev/null
  inside install -d -m 700 $edits/lost+found
  expect "with the vote it goes back, also if gojn rejects a setting" "!(*vote*)" switch to-java --accept-outage
  is_javas "to what was there"
  inside rm /etc/default/$unit
  expect "no look leaves a unit" "" inside find /run -maxdepth 3 -name 'gojn-check*'
  inside rm -r $edits
  inside mv /root/good.xml /etc/hadoop/conf/hdfs-site.xml
}

# killed <n> <argument>... runs gojn-switch and kills it just before its nth change. It fails if gojn-switch succeeds
# first.
killed() {
  inside sh -c "echo $1 >/run/left"
  ! inside env PATH=/opt/killers:/usr/local/bin:/usr/bin:/bin setsid --fork --wait gojn-switch "${@:2}" >/dev/null 2>&1
}

interrupted() {
  local n=0 tool more=true
  inside mkdir /opt/killers
  for tool in cp mv rm ln systemctl; do
    inside install /dev/stdin /opt/killers/$tool < <(cat <<'END'
#!/bin/sh
case $1 in show | is-enabled | reset-failed) ;; *)
  read -r left </run/left
  echo $((left - 1)) >/run/left
  [ "$left" != 1 ] || kill -KILL 0 ;;
esac
PATH=/usr/bin:/bin exec "${0##*/}" "$@"
END
    )
  done
  while $more; do
    n=$((n + 1)) more=false
    if killed $n to-gojn --accept-outage --no-check; then more=true; fi
    inside gojn-switch to-java --accept-outage >/dev/null
    is_javas "killed at change $n, a switch is taken back"
    killed $n to-gojn --accept-outage --no-check || true
    inside gojn-switch to-gojn --accept-outage --no-check >/dev/null
    is_gojns "or completed"
    if killed $n to-java --accept-outage; then more=true; fi
    inside gojn-switch to-java --accept-outage >/dev/null
    is_javas "and so is the way back"
    [ $n -lt 50 ] || { fail "gojn-switch never ends well" && break; }
  done
  [ $n -gt 10 ] || fail "gojn-switch was killed only $n times"
}

keeps_state() {
  inside systemctl disable --now $unit
  javas=$(service_files)
  inside gojn-switch to-gojn --accept-outage --no-check
  expect "a stopped and disabled service stays so" "inactive dead disabled" echo "$(sysd_state) $(shows UnitFileState)"
  inside gojn-switch to-java --accept-outage
  expect "also on the way back" "inactive dead $javas" echo "$(sysd_state) $(service_files)"
  inside gojn-switch to-gojn --accept-outage --no-check
  inside systemctl enable $unit
  inside gojn-switch to-java --accept-outage
  expect "enabled after the switch, it stays so" enabled shows UnitFileState
  inside gojn-switch to-gojn --accept-outage --no-check
  inside systemctl disable $unit
  inside gojn-switch to-java --accept-outage
  expect "and disabled" "$javas" service_files

  inside gojn-switch to-gojn --accept-outage --no-check
  inside systemctl mask $unit || true
  expect "a masked gojn is not switched back" "*is masked*code 1" switch to-java --accept-outage
  expect "nor does a removal put a site's unit in the mask's place" "*is masked*code 1" switch uninstall
  inside systemctl unmask $unit
  inside gojn-switch to-java --accept-outage
  inside gojn-switch to-gojn --accept-outage --no-check
  inside tee $etc_unit <packaging/linux/testdata/java.service >/dev/null
  inside gojn-switch uninstall
  expect "a removal finds gojn's unit below one that was put back" "" inside find /usr/local/lib -name "$unit*"
  inside rm -r /etc/gojn
  inside rm -r $etc_unit /usr/lib/systemd/system/$unit.service.d
  inside systemctl mask $unit
  inside gojn-switch install
  expect "a masked one is refused" "*is masked*code 1" switch to-gojn --accept-outage
  expect "and stays masked" masked shows LoadState
  inside systemctl unmask $unit
  expect "unmasked, it is there" journalnode start_anew
  inside gojn-switch uninstall
}

# elsewhere <prefix of the Java unit> <prefix of its drop-in> tests a switch from Java files that would override, or be
# overwritten by, gojn's files in /usr/local.
elsewhere() {
  local java=$1/systemd/system/$unit.service
  inside install -D -m 644 /dev/stdin "$java" < <(cat packaging/linux/testdata/java.service)
  drop_in "$2" java.conf ExecStart= 'ExecStart=/bin/sleep 3601'
  inside systemctl enable --now $unit
  javas=$(service_files)
  inside gojn-switch install
  is_javas "an installation leaves a unit in $1 with a drop-in in $2"
  inside gojn-switch to-gojn --accept-outage --no-check
  obeys "switched from that" journalnode
  inside gojn-switch to-java --accept-outage
  is_javas "and it comes back"
  inside systemctl disable --now $unit
  inside rm -rf "$java" "$2/systemd/system/$unit.service.d"
}

exported() {
  echo '/usr/local *(ro)' | inside tee /etc/exports >/dev/null
  inside gojn-switch install
  expect "other machines do not get the unit by NFS" /etc/systemd/system.attached/$unit.service shows FragmentPath
  inside gojn-switch uninstall
  inside rm /etc/exports
}

# no_other_place tests the fallback to /etc/systemd/system, for a systemd before 240 with /usr/local on a separate file
# system.
no_other_place() {
  inside ln -s /bin/false /usr/local/bin/systemd-analyze
  inside mount --bind /usr/local /usr/local
  expect "with no other place the unit goes into /etc" "*the unit is in /etc/systemd/system, *code 0" switch install
  expect "and is upgraded there" "*code 0 journalnode" echo "$(switch install) $(start_anew)"
  inside systemctl mask --runtime $unit
  expect "mask --runtime holds" nothing start_anew
  inside systemctl unmask --runtime $unit
  inside gojn-switch uninstall
  inside systemctl mask $unit
  expect "a mask is not replaced" "*is masked*code 0 nothing" echo "$(switch install) $(start_anew)"
  inside systemctl unmask $unit
  inside umount --lazy /usr/local
  inside rm /usr/local/bin/systemd-analyze
}

# failing_services switches back from a gojn that has failed, and to a Java JournalNode that does not start.
failing_services() {
  local vendor=/usr/lib/systemd/system/$unit.service
  inside tee $vendor <packaging/linux/testdata/java.service >/dev/null
  inside systemctl enable --now $unit
  inside gojn-switch to-gojn --accept-outage --no-check
  drop_in /etc broken.conf ExecStart= ExecStart=/bin/false Restart=no
  inside systemctl restart $unit 2>/dev/null || true
  inside gojn-switch to-java --accept-outage
  expect "from a failed gojn the way back starts Java's node" "sleep enabled" node
  inside rm -r /etc/gojn
  inside gojn-switch to-gojn --accept-outage --no-check
  inside sed -i 's|^ExecStart=.*|Type=notify\nExecStart=/bin/false|' $vendor
  expect "it says if that does not start" "*does not start*code 1" switch to-java --accept-outage
  inside systemctl disable $unit
  inside rm $vendor
}

init_script() {
  inside install -D /dev/stdin /etc/init.d/$unit < <(cat packaging/linux/testdata/init)
  inside update-rc.d $unit defaults
  inside systemctl daemon-reload
  inside /etc/init.d/$unit start # behind systemd's back
  javas=$(service_files)
  expect "an installation leaves an init script" "*stays as it is*" switch install
  inside gojn-switch to-gojn --accept-outage
  is_gojns "gojn takes its place"
  expect "its node is stopped" "" inside pidof sleep
  restart_machine
  await "also after a reboot" "journalnode enabled" node
  expect "which does not start Java's" "" inside pidof sleep
  inside gojn-switch to-java --accept-outage
  expect "the script runs again" "active running $javas" echo "$(sysd_state) $(service_files)"
  inside gojn-switch to-gojn --accept-outage
  wiped_journal /data/1/journal/below/ns1/current
  inside rm -r /etc/gojn/java # as if gojn had been installed before the Java service
  expect "a removal beside a withheld vote" "*does not vote*stopped and disabled*code 0" switch uninstall
  expect "keeps the script from starting at boot" "" inside find /etc -name "S??$unit"
  inside rm -r /data/1/journal/below/ns1
  inside systemctl enable $unit
  inside systemctl start $unit
  inside gojn-switch to-gojn --accept-outage
  inside rm /etc/init.d/$unit
  inside update-rc.d $unit remove
  expect "without Java's service there is no way back" "*install its package first*code 1" switch to-java --accept-outage
  is_gojns "and gojn goes on"
}

make build
for release in "${@:-bookworm}"; do
  new_root "$release"
  make install DESTDIR="$work/root"
  began=$SECONDS
  if boot "$release"; then
    comes_up
    limits
    stops
    reloads
    as_219
    waits_for_journals
    restarts
    starts_despite_roll
    refuses
    hardened
    has_slack
    backs_up
    secure
    [ "$failed" = 0 ] || log | tail -n 60
    sites_own
    switches
    withheld_vote
    interrupted
    keeps_state
    elsewhere /usr/local/lib /usr/lib
    elsewhere /usr/lib /usr/local/lib
    elsewhere /usr/lib /run
    exported
    no_other_place
    failing_services
    init_script
    goes
  fi
  halt
  echo "Debian $release took $((SECONDS - began)) s"
done
verdict
