#!/usr/bin/env bash
# Lints the playbooks, and runs them over ssh against booted Debian hosts with ZKFCs, while a client writes. Runs are killed and repeated.
# Ansible, the KDC and the client are this machine's programs, in the hosts' network. The argument selects the site:
#
#   tdp      has Kerberos and a directory for each daemon; it also grows to five nodes
#   simple   has no Kerberos, and only /etc/hadoop/conf
#   restore  has Kerberos, only /etc/hadoop/conf, and two DataNodes; it only replaces a master, and restores a backup
#   master   is like restore, with one DataNode and the manual's keys for a dead machine; it only replaces a lost master, in both ways
set -euo pipefail
cd "$(dirname "$0")/.."
kind=$1 hosts=(m1 m2 m3 m4) jn_conf=conf nn_conf=conf
[ "$kind" != tdp ] || hosts+=(m5) jn_conf=conf.jn nn_conf=conf.nn
. scripts/booted-hosts.sh

site=$scratch/site # has the same path on each host
venvs=$(realpath -m "$(dirname "$cache")/ansible") # A venv records its path, and .cache may be a link in a temporary clone.
oldest=$venvs/ansible-core-2.15.13 newest=$venvs/ansible-lint-27.1.0 # The linter brings a recent ansible-core.
export KRB5_CONFIG=$site/krb5.conf KRB5_KDC_PROFILE=$site/kdc.conf KRB5CCNAME=FILE:$scratch/tickets
stop_clients() {
  [ -z "${playbook:-}" ] || kill -KILL -- "-$playbook" 2>/dev/null || true
  rm -f "$scratch/writing"
}
trap '[ $? = 0 ] || failed=1; stop_clients; halt_hosts' EXIT

make_venv() { # make_venv <python> <venv>
  local package
  package=$(basename "$2")
  ! "$2/bin/ansible-playbook" --version </dev/null >/dev/null 2>&1 || return 0
  "$1" -m venv --clear "$2"
  "$2/bin/pip" install -q --disable-pip-version-check "${package%-*}==${package##*-}"
}

make_realm() {
  local host service
  printf '%s\n' '[libdefaults]' 'default_realm = EXAMPLE.COM' 'dns_canonicalize_hostname = false' 'qualify_shortname = ""' 'rdns = false' \
    'dns_lookup_kdc = false' '[realms]' 'EXAMPLE.COM = {' "kdc = $(address m1)" '}' >"$KRB5_CONFIG"
  printf '%s\n' '[realms]' 'EXAMPLE.COM = {' "database_name = $scratch/principals" "key_stash_file = $scratch/stash" '}' >"$KRB5_KDC_PROFILE"
  kdb5_util create -s -P master
  kadmin.local addprinc -randkey hdfs
  kadmin.local ktadd -k "$site/hdfs.keytab" hdfs
  for host in "${hosts[@]}"; do
    for service in nn jn dn HTTP; do
      kadmin.local addprinc -randkey "$service/$host"
      kadmin.local ktadd -k "$site/$service.keytab" "$service/$host"
    done
  done
  chmod 644 "$site"/*.keytab
}

add_manual_keys() { # add_manual_keys <block of docs/operations.md> <directory>
  sed -n "/^<!-- keys: $1 -->/,/^\`\`\`\$/p" docs/operations.md | sed '1,2d; $d' | grep . | sed -i '/^<configuration>/r /dev/stdin' "$2/core-site.xml"
}

configure() { # configure <directory>
  mkdir -p "$1"
  # shellcheck disable=SC2016 # Hadoop expands the rule
  xml fs.defaultFS hdfs://ns1 hadoop.security.authentication kerberos hadoop.security.auth_to_local 'RULE:[2:$1]([njd]n)s/.*/hdfs/ DEFAULT' \
    ha.zookeeper.quorum m1:2181 ha.zookeeper.session-timeout.ms 40000 ha.failover-controller.graceful-fence.rpc-timeout.ms 20000 \
    hadoop.http.filter.initializers org.apache.hadoop.security.AuthenticationFilterInitializer hadoop.http.authentication.type kerberos \
    hadoop.http.authentication.kerberos.principal HTTP/_HOST@EXAMPLE.COM hadoop.http.authentication.kerberos.keytab "$site/HTTP.keytab" \
    >"$1/core-site.xml"
  xml dfs.nameservices ns1 dfs.ha.namenodes.ns1 nn1,nn2 dfs.namenode.name.dir /data/name dfs.journalnode.edits.dir /data/journal \
    dfs.namenode.rpc-address.ns1.nn1 m1:8020 dfs.namenode.http-address.ns1.nn1 m1:9870 \
    dfs.namenode.rpc-address.ns1.nn2 m2:8020 dfs.namenode.http-address.ns1.nn2 m2:9870 \
    dfs.namenode.shared.edits.dir 'qjournal://m1:8485;m2:8485;m3:8485/ns1' dfs.journalnode.sync.interval 5000 \
    dfs.client.failover.proxy.provider.ns1 org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider \
    dfs.ha.automatic-failover.enabled true dfs.ha.fencing.methods 'shell(/bin/true)' dfs.ha.log-roll.period -1 \
    dfs.block.access.token.enable true dfs.namenode.kerberos.principal nn/_HOST@EXAMPLE.COM dfs.namenode.keytab.file "$site/nn.keytab" \
    dfs.journalnode.kerberos.principal jn/_HOST@EXAMPLE.COM dfs.journalnode.keytab.file "$site/jn.keytab" \
    dfs.journalnode.kerberos.internal.spnego.principal HTTP/_HOST@EXAMPLE.COM \
    dfs.web.authentication.kerberos.principal HTTP/_HOST@EXAMPLE.COM dfs.web.authentication.kerberos.keytab "$site/HTTP.keytab" \
    dfs.datanode.kerberos.principal dn/_HOST@EXAMPLE.COM dfs.datanode.keytab.file "$site/dn.keytab" dfs.datanode.data.dir /data/blocks \
    ignore.secure.ports.for.testing true dfs.cluster.administrators hdfs >"$1/hdfs-site.xml"
  if [ "$kind" = master ]; then
    sed -i -E '/session-timeout|graceful-fence|fencing.methods|log-roll/d' "$1"/*.xml
    add_manual_keys all "$1"
  fi
  if [ "$kind" = simple ]; then
    sed -i -E 's/<property><name>[^<]*(authentication|kerberos|keytab|initializers|token)[^<]*<.name><value>[^<]*<.value><.property>//g' "$1"/*.xml
    if grep kerberos "$1"/*.xml; then exit 1; fi
  fi
}

# make_site_template adds ssh, Kerberos and the Java services to what all hosts have. The NameNode's unit does not have the default name.
make_site_template() {
  make_template openssh-server python3-apt krb5-user xz-utils curl
  local root=$work/root
  chroot "$root" sh -c 'groupadd hadoop && useradd --system --gid hadoop hdfs && install -d -o hdfs /data /data/journal'
  cp "$KRB5_CONFIG" "$root/etc/krb5.conf"
  ssh-keygen -q -t ed25519 -N '' -f "$scratch/key"
  install -D -m 600 "$scratch/key.pub" "$root/root/.ssh/authorized_keys"
  install -m 600 "$scratch/key" "$root/root/.ssh/id_ed25519"
  echo 'StrictHostKeyChecking accept-new' >"$root/root/.ssh/config"
  configure "$root/etc/hadoop/$nn_conf"
  configure "$root/etc/hadoop/$jn_conf"
  java_unit $unit $jn_conf journalnode
  java_unit namenode $nn_conf namenode
  java_unit hadoop-hdfs-zkfc $nn_conf zkfc
  java_unit hadoop-hdfs-datanode $nn_conf datanode
  java_unit zookeeper $nn_conf zookeeper 2181 /data/zookeeper
  install -m 600 /dev/null "$root/etc/default/$unit"
}

as_hdfs() { on "$1" inside runuser -u hdfs -- env HADOOP_CONF_DIR=/etc/hadoop/$nn_conf hdfs "${@:2}" >>"$scratch/hdfs.log" 2>&1; }

# web <method> <path> sends a WebHDFS request to whichever NameNode accepts it.
web() {
  local host
  for host in m1 m2; do
    in_lan curl -sf --noproxy '*' --connect-timeout 1 -m 60 --negotiate -u : --resolve "$host:9870:$(address $host)" -X "$1" \
      "http://$host:9870/webhdfs/v1/$2&user.name=hdfs" && return
  done
}

start_cluster() {
  local host
  setpriv --pdeathsig KILL nsenter -t "${leaders[m1]}" -n -- krb5kdc -n >>"$scratch/kdc.log" 2>&1 &
  await "the KDC is up" "" in_lan kinit -kt "$site/hdfs.keytab" hdfs
  on m1 inside systemctl start zookeeper
  for host in m1 m2 m3; do on $host inside systemctl -q enable --now $unit; done
  for host in m1 m2 m3; do
    await "Java's node on $host is up" "*Hadoop IPC port*" in_lan curl -s --noproxy '*' -m 10 "$(address $host):8485"
  done
  as_hdfs m1 namenode -format -nonInteractive
  as_hdfs m1 zkfc -formatZK -nonInteractive
  cp -a "${works[m1]}/root/data/name" "${works[m2]}/root/data/"
  for host in m1 m2; do on $host inside systemctl start namenode hadoop-hdfs-zkfc; done
  await "a NameNode is active" "*FileStatuses*" web GET '?op=LISTSTATUS'
}

write() { # creates HDFS directories until the file "writing" is removed
  local n=0
  while [ -e "$scratch/writing" ]; do
    n=$((n + 1))
    if web PUT "d$n?op=MKDIRS" >/dev/null; then echo "d$n" >>"$scratch/acknowledged"; fi
    sleep 0.3
  done
}
acknowledged() { wc -l <"$scratch/acknowledged"; }
more_than() { [ "$(acknowledged)" -gt "$1" ] && echo true; }
missing() { comm -23 <(sort "$scratch/acknowledged") <(web GET '?op=LISTSTATUS' | grep -oE '"d[0-9]+"' | tr -d '"' | sort); }
is_healthy() {
  patience=60 await "$1: the client writes" true more_than $(($(acknowledged) + 3))
  expect "no NameNode has aborted" "active active" echo "$(on m1 inside systemctl is-active namenode)" \
    "$(on m2 inside systemctl is-active namenode)"
}

write_inventory() {
  local host
  {
    echo '[hdfs_jn]'
    for host in "${hosts[@]}"; do echo "$host.example.com ansible_host=$(address "$host")"; done
    printf '%s\n' '[hdfs_nn]' m{1,2}.example.com '[hdfs_dn]' m{3,4}.example.com '[all:vars]' ansible_user=root ansible_become=false ansible_pipelining=true \
      ansible_python_interpreter=/usr/bin/python3 "ansible_ssh_private_key_file=$scratch/key" \
      gojn_namenode_unit=namenode gojn_wait_minutes=5 "gojn_write_list=$scratch/write-list.yml"
    [ "$kind" = simple ] || printf '%s\n' gojn_principal=hdfs "gojn_keytab=$site/hdfs.keytab"
  } >"$scratch/inventory"
  awk '/^```$/ {on = 0} on; /^```yaml$/ {on = 1}' docs/ansible.md >"$scratch/write-list.yml"
  export ANSIBLE_HOME=$scratch/ansible ANSIBLE_NOCOLOR=1 LC_ALL=C.UTF-8
  export ANSIBLE_SSH_ARGS="-F none -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=$scratch/known_hosts"
}

# begin <venv> <playbook> <argument>... starts a run in a process group of its own.
begin() {
  output=$scratch/run-$((++runs)).log
  setsid nsenter -t "${leaders[m1]}" -n -- "$1/bin/ansible-playbook" -i "$scratch/inventory" "packaging/ansible/$2.yml" "${@:3}" \
    </dev/null >"$output" 2>&1 &
  playbook=$!
}
runs=0

# play <description> <pattern> <venv> <playbook> <argument>... checks the outcome of a run: its exit code and the sum of its changes.
play() {
  local code=0
  begin "${@:3}"
  wait "$playbook" || code=$?
  playbook=
  expect "$1" "$2" echo "exit $code, $(grep -oP ' changed=\K\d+' "$output" | awk '{n += $1} END {print n}') changed"
  [ $code = 0 ] || [[ $2 = "exit $code,"* ]] || { tail -n 30 "$output" && exit 1; } # The later steps depend on this one.
}

# kill_at <text> <venv> <playbook> <argument>... kills a run a moment after it has printed the text.
kill_at() {
  begin "${@:2}"
  until grep -qF -- "$1" "$output" || ! kill -0 "$playbook" 2>/dev/null; do sleep 0.1; done
  sleep "${moment:-1}"
  expect "a run is killed at '$1'" "" kill -KILL -- "-$playbook"
  wait "$playbook" 2>/dev/null || true
  playbook=
}

what_runs() { [ "$(pid)" = 0 ] || echo "${name##*-}:$(program)"; }
running_version() { [ "$(pid)" = 0 ] || inside "/proc/$(pid)/exe" version | cut -d ' ' -f 3; }
site_state() { pid && inside sh -c 'cat /etc/hadoop/*/* /var/lib/dpkg/status /etc/default/* | cksum; ls -d /usr/lib/gojn* 2>&1 || true'; }
journalnode() { on m1 inside env HADOOP_CONF_DIR=/etc/hadoop/$jn_conf HADOOP_USER_NAME=hdfs journalnode "$@"; }

count() { grep -c -- "$1" "$output" || true; }
edit_site() { on "$1" inside sed -i "$2" /etc/hadoop/$jn_conf/hdfs-site.xml; }

reports_problems() {
  local before package=(-e "gojn_package=$scratch/0.0.1.deb")
  edit_site m2 's|/data/journal|/proc/journal|'
  on m4 inside mv /etc/hadoop /etc/aside
  in_lan ip link set m3 down
  before=$(on m1 site_state)
  play "rollout.yml refuses" "exit 2, 0 changed" "$newest" rollout "${package[@]}"
  expect "and reports all problems together" \
    "*No host was changed*m1.example.com*peer m3:8485*m2.example.com*/proc/journal*m3.example.com*ssh*m4.example.com*no hdfs-site.xml*" \
    tail -n 30 "$output"
  expect "before it changes a host" "$before" on m1 site_state
  edit_site m2 's|/proc/journal|/data/journal|'
  on m4 inside mv /etc/aside /etc/hadoop
  play "a directory without site files is refused" "exit 2, 0 changed" "$oldest" rollout "${package[@]}" --limit 'm4*' \
    -e gojn_journalnode_conf_dir=/etc/hadoop/missing
  play "a new host is prepared while another is lost" "exit 0, [1-9]* changed" "$oldest" rollout "${package[@]}" --limit 'm4*'
  in_lan ip link set m3 up
}

switches_to_gojn() {
  local before package=(-e "gojn_package=$scratch/0.0.1.deb")
  before=$(each site_state)
  play "rollout.yml runs with --check" "exit 0, [1-9]* changed" "$oldest" rollout "${package[@]}" --check
  expect "and changes nothing" "$before" each site_state
  moment=3 kill_at 'Run what is due' "$oldest" rollout "${package[@]}"
  play "the next run completes the switch" "exit 0, [1-9]* changed" "$oldest" rollout "${package[@]}"
  expect "the nodes run gojn, and the stopped ones stay stopped" "m1:journalnode m2:journalnode m3:journalnode" each what_runs
  play "a second run changes nothing" "exit 0, 0 changed" "$newest" rollout "${package[@]}"
  is_healthy "after the switch"
}

upgrades() {
  local package=(-e "gojn_package=$scratch/0.0.2.deb")
  on m3 inside sh -c "echo HADOOP_CONF_DIR=/etc/hadoop/missing >>/etc/default/$unit" # an operator's mistake
  on m3 inside systemctl restart $unit 2>/dev/null || true
  # A node stands in for the backup, which would need a target and a checkpoint.
  on m1 inside systemd-run -q --unit gojn-backup /usr/bin/journalnode run \
    -D dfs.journalnode.edits.dir=/data/stand-in -D dfs.journalnode.rpc-address=127.0.0.1:1485 -D dfs.journalnode.http-address=127.0.0.1:1480
  play "a failed unit stops the upgrade" "exit 2, 0 changed" "$newest" rollout "${package[@]}"
  expect "and is to come first" "*m3.example.com*The service has failed*--limit*" tail -n 30 "$output"
  play "which starts it" "exit 0, [1-9]* changed" "$newest" rollout "${package[@]}" --limit 'm3*' -e gojn_journalnode_conf_dir=/etc/hadoop/$jn_conf
  moment=0 kill_at 'Show what is due' "$newest" rollout "${package[@]}"
  play "the next run completes the upgrade" "exit 0, [1-9]* changed" "$newest" rollout "${package[@]}"
  expect "all nodes run the new version" "0.0.2, 0.0.2, 0.0.2," each running_version
  # shellcheck disable=SC2016 # the host's shell expands it
  expect "and so does the backup" "*0.0.2,*" on m1 inside sh -c '/proc/$(systemctl show -P MainPID gojn-backup)/exe version'
  on m1 inside systemctl stop gojn-backup
  expect "the settings are still private" 600 on m3 inside stat -c %a /etc/default/$unit
  is_healthy "after the upgrade"
}

warns_of_unknown_name() {
  on m1 inside sed -i.good /m3/d /etc/hosts
  expect "status warns of a name that has left DNS" "*the name of m3:8485 does not resolve*Do not fail over*" \
    on m1 inside sh -c "HADOOP_CONF_DIR=/etc/hadoop/$jn_conf journalnode status || true"
  on m1 inside mv /etc/hosts.good /etc/hosts
}

moves_node() {
  local before move=(change-nodes -e '{gojn_from: [m1, m2, m3], gojn_to: [m1, m2, m4]}')
  before=$(each site_state)
  play "change-nodes.yml runs with --check" "exit 0, 1 changed" "$oldest" "${move[@]}" --check
  expect "and changes nothing" "$before" each site_state
  kill_at 'journalnode join' "$oldest" "${move[@]}"
  moment=0 kill_at 'changed: [m2.example.com] => (item=' "$newest" "${move[@]}"
  moment=5 kill_at 'systemctl restart' "$newest" "${move[@]}"
  play "the next run completes the move" "exit 0, [1-9]* changed" "$oldest" "${move[@]}"
  expect "it has printed few lines about hosts that it skips" "@([0-9]|1[0-9])" count '^skipping'
  expect "and has repeated no reason" 0 count RETRYING
  expect "the new node runs in place of the old one" "m1:journalnode m2:journalnode m4:journalnode" each what_runs
  expect "status finds nothing wrong" "*3 of 3 nodes receive*m4:8485*" journalnode status
  play "a second run changes nothing" "exit 0, 0 changed" "$newest" "${move[@]}"
  is_healthy "after the move"
}

master_step() { # master_step <host> <block of docs/operations.md>
  on "$1" inside env HADOOP_CONF_DIR=/etc/hadoop/conf HADOOP_USER_NAME=hdfs JN_DIR=/data/journal JN_USER=hdfs JN_GROUP=hadoop \
    bash -euc "$(block "$2" operations | sed 's/hadoop-hdfs-namenode/namenode/; s|=nn1 NAME_DIR=/data/1/|=m1 NAME_DIR=/data/|')" </dev/null
}

# start_client starts or restarts Hadoop's own client on m3, with that host's present site files and the manual's keys for clients.
start_client() {
  local dir=${works[m3]}/root/client
  on m3 inside systemctl stop client 2>/dev/null || true
  mkdir -p "$dir"
  cp "${works[m3]}"/root/etc/hadoop/conf/*.xml compat-tests/internal/masters/java/Writer.java "$dir"
  add_manual_keys clients "$dir"
  on m3 inside kinit -c /client/tickets -kt "$site/hdfs.keytab" hdfs
  on m3 inside systemd-run -q --collect --unit client -E KRB5CCNAME=FILE:/client/tickets -p StandardError=append:/client/log \
    java -Xmx128m -XX:TieredStopAtLevel=1 -cp '/client:/opt/hadoop/lib/*:/opt/hadoop' /client/Writer.java "/$1"
  client_writes "a client starts"
}
client_log() { grep -s "^$1 " "${works[m3]}/root/client/log" || true; }
client_has() { [ "$(client_log acknowledged | grep -c /file)" -ge "$1" ] && echo true; }
client_writes() { patience=90 await "$1: it writes" true client_has $(($(client_log acknowledged | grep -c /file || true) + 5)); }
client_misses() { comm -23 <(client_log acknowledged | cut -d ' ' -f 2 | sort) <(as_superuser m3 'hdfs dfs -ls -R -C /' | sort); }
nn1_transitions() { on m1 inside journalctl -u namenode | grep -c 'services required for'; }

# loses_active_master fails over to m2, and cuts the power of that host.
loses_active_master() {
  await "m2 becomes active" "*succeeded" as_superuser m3 "hdfs haadmin -failover nn1 nn2"
  client_writes "the client follows it there"
  lose_host m2
  client_writes "m2 dies, and the client follows the failover"
  expect "status leads to the procedure" "*operations.md#a-master-host-is-lost*" as_superuser m3 "journalnode status"
}

replaces_master_under_its_name() {
  local client
  client=$(on m3 inside systemctl show -P MainPID client)
  loses_active_master
  boot_host m2 --bind-ro="$site"
  play "a new host gets its name and address" "exit 0, [1-9]* changed" "$newest" rollout -e "gojn_package=$scratch/0.0.1.deb" --limit 'm2*'
  on m2 inside kinit -kt "$site/hdfs.keytab" hdfs
  master_step m2 join
  master_step m2 master-standby
  await "status finds nothing wrong" "*3 of 3 nodes receive*nn2 is standby at*succeeded" as_superuser m3 "journalnode status"
  loses_active_master
  expect "the client has never restarted" "$client" on m3 inside systemctl show -P MainPID client
}

replaces_master_under_new_name() {
  local host before replace=(change-nodes -e '{gojn_from: [m1, m2, m3], gojn_to: [m1, m3, m4], gojn_lost: [m2]}')
  play "change-nodes.yml fails" "exit 2, 0 changed" "$newest" "${replace[@]}"
  expect "and asks for a standby" "*Which host is to run a standby*" cat "$output"
  for host in m1 m3 m4; do on $host inside sed -i 's/m2:8020/m4:8020/; s/m2:9870/m4:9870/' /etc/hadoop/conf/hdfs-site.xml; done
  before=$(nn1_transitions)
  master_step m1 master-zkfc
  master_step m4 master-standby
  on m3 inside systemctl restart hadoop-hdfs-datanode
  start_client second
  await "the new standby runs" "*standby*succeeded" as_superuser m3 "hdfs haadmin -getServiceState nn2"
  expect "the active NameNode has stayed active" "$before" nn1_transitions
  sed -i '/^\[hdfs_nn\]$/a m4.example.com' "$scratch/inventory"
  play "the next run replaces the lost node" "exit 0, [1-9]* changed" "$newest" "${replace[@]}"
  expect "status finds nothing wrong" "*3 of 3 nodes receive*m4:8485*succeeded" as_superuser m3 "journalnode status"
  client_writes "the client has followed the change"
}

grows_to_five() {
  local grow=(change-nodes -e '{gojn_from: [m1, m2, m4], gojn_to: [m1, m2, m4, m3, m5]}')
  play "change-nodes.yml fails" "exit 2, [1-9]* changed" "$oldest" "${grow[@]}"
  expect "and asks about the former member's directory" "*Can the node start empty*" cat "$output"
  on m3 inside sh -c "systemctl stop $unit && mv /data/journal/ns1 /data/"
  play "the next run adds two nodes" "exit 0, [1-9]* changed" "$oldest" "${grow[@]}"
  expect "status finds nothing wrong" "*5 of 5 nodes receive*" journalnode status
  is_healthy "with five nodes"
}

switches_back() {
  local before first back host stopped=(m4)
  [ "$kind" != tdp ] || stopped+=(m5) # Five nodes can spare two.
  before=$(each what_runs)
  back=(rollout -e gojn_service_runs=java --limit "$(sed 's/:journalnode/*/g; s/ /,/g' <<<"$before")")
  for host in "${stopped[@]}"; do on "$host" inside systemctl stop $unit; done
  first=$(on m1 pid)
  moment=2 kill_at 'Keep waiting' "$oldest" "${back[@]}"
  expect "a wait prints its reason once" 1 count 'no: ns1: .*m4:8485'
  for host in "${stopped[@]}"; do on "$host" inside systemctl start $unit; done
  expect "the killed run's wait would have ended" "*yes: *" journalnode safe-to-restart --wait --roll
  sleep 5
  expect "but nothing has restarted its node" "$first" on m1 pid

  play "rollout.yml switches back" "exit 0, [1-9]* changed" "$newest" "${back[@]}"
  expect "the nodes run Java" "${before//journalnode/java}" each what_runs
  is_healthy "after switching back"
}

as_superuser() {
  on "$1" inside env HADOOP_CONF_DIR=/etc/hadoop/conf KRB5CCNAME=FILE:/root/tickets bash -c "cd /root && kinit -kt $site/hdfs.keytab hdfs && $2" \
    </dev/null 2>&1 && echo succeeded
}

# write_script restores on a host that has no NameNode, and chooses the new master.
write_script() {
  script=$(as_superuser m3 "journalnode restore --yes --to $txid --systemd all -D dfs.ha.namenode.id=nn2 /backup restored-$runs" |
    sed -n 's/.*: bash \(.*\) rehearse$/\1/p')
  restore=(restore -e "gojn_script=$script" -e gojn_script_host=m3.example.com)
}

restores_after_lost_master() {
  local host txid script restore
  play "the nodes are switched" "exit 0, [1-9]* changed" "$newest" rollout -e "gojn_package=$scratch/0.0.1.deb"
  for host in m3 m4; do on $host inside systemctl start hadoop-hdfs-datanode; done
  on m1 inside sh -c "kinit -kt $site/hdfs.keytab hdfs && hdfs haadmin -failover nn1 nn2" >>"$scratch/hdfs.log" 2>&1
  await "a file is written" "*succeeded" as_superuser m3 "seq 99999 >file && hdfs dfs -put -f file /kept"
  on m3 inside sh -c "install -d -o hdfs /backup && printf '%s\n' BACKUP_TARGET=/backup KRB5_CLIENT_KTNAME=$site/hdfs.keytab >/etc/default/gojn-backup &&
    systemctl -q enable --now /usr/share/gojn/gojn-backup.service"
  expect "a file is deleted by mistake" "*succeeded" as_superuser m3 "hdfs dfs -touchz /deleted && hdfs dfs -rm -skipTrash /deleted"
  await "the backup has that" "*/deleted*succeeded" as_superuser m3 "journalnode edits dump --op delete /backup"
  txid=$(as_superuser m3 "journalnode edits dump --op delete /backup" | awk '/deleted/ { print $1 - 1 }')

  # The host keeps its JournalNode. Replacing that is the subject of the site master.
  on m2 inside systemctl stop namenode hadoop-hdfs-zkfc
  await "the other NameNode takes over" "*FileStatuses*" web GET '?op=LISTSTATUS'
  for host in "${hosts[@]}"; do on "$host" inside sed -i 's/m2:8020/m4:8020/; s/m2:9870/m4:9870/' /etc/hadoop/conf/hdfs-site.xml; done
  master_step m1 master-zkfc
  master_step m4 master-standby
  sed -i '/^\[hdfs_nn\]$/,/^\[hdfs_dn\]$/ s/^m2/m4/; /^\[hdfs_jn\]$/,/^\[hdfs_nn\]$/ {/^m4/d}; /^\[hdfs_dn\]$/,$ s/^m4.*/& ansible_host='"$(address m4)/" \
    "$scratch/inventory"
  await "the new standby runs" "*standby*succeeded" as_superuser m3 "hdfs haadmin -getServiceState nn2"

  write_script
  play "restore.yml runs with --check" "exit 0, 0 changed" "$newest" "${restore[@]}" --check
  play "it needs a confirmation" "exit 2, [1-9]* changed" "$newest" "${restore[@]}"
  expect "and has stopped nothing" "*/kept*succeeded" as_superuser m3 "hdfs dfs -ls /"
  kill_at 'Run step 6' "$oldest" "${restore[@]}" -e gojn_confirm=true
  play "the next run goes as far as the DataNodes" "exit 0, [1-9]* changed" "$oldest" "${restore[@]}"
  expect "and shows the files, the way on and the way back" "*/deleted*/kept*gojn_restore=finish*gojn_restore=undo*" cat "$output"
  expect "the DataNodes are stopped" inactive on m3 inside systemctl is-active hadoop-hdfs-datanode
  play "it is undone" "exit 0, [1-9]* changed" "$newest" "${restore[@]}" -e gojn_restore=undo
  expect "which warns of the DataNodes" "*completes the delete*" cat "$output"
  expect "the old namespace is back" "*succeeded" as_superuser m3 "hdfs dfs -ls /kept && ! hdfs dfs -test -e /deleted"
  play "the script is retired" "exit 2, 0 changed" "$newest" "${restore[@]}" -e gojn_restore=finish

  write_script
  play "another restore begins" "exit 0, [1-9]* changed" "$newest" "${restore[@]}" -e gojn_confirm=true
  play "and finishes" "exit 0, [1-9]* changed" "$oldest" "${restore[@]}" -e gojn_restore=finish
  expect "the files are back" "*succeeded" as_superuser m3 "hdfs dfs -cat /kept | cmp - file && hdfs dfs -test -e /deleted"
  await "status finds nothing wrong" "*succeeded" as_superuser m3 "journalnode status"
  await "the backup has a new target" "*succeeded" as_superuser m3 "journalnode restore --dry-run /backup/after-restore-*"
  expect "no copy of the directory is left on the way" "" on m3 inside find /var/tmp -name restored.tar
  play "it is too late for an undo" "exit 2, 0 changed" "$newest" "${restore[@]}" -e gojn_restore=undo
}

lint() { (cd packaging/ansible && PATH=$newest/bin:$PATH ansible-lint --offline --strict --nocolor --project-dir . 2>&1); }

for program in curl krb5kdc kadmin.local kinit; do command -v $program >/dev/null || lacking "there is no $program"; done
./scripts/setup-server.sh ansible
make_venv /usr/bin/python3 "$oldest" # It fails on Python 3.14 and later, so it gets Debian's.
make_venv python3 "$newest"
install -d "$site"
write_inventory
expect "ansible-lint passes" "*Passed: 0 failure(s), 0 warning(s)*" lint
for version in 0.0.1 0.0.2; do
  make package ARCHES="$(dpkg --print-architecture)" VERSION=$version >"$scratch/package.log"
  mv dist/gojn_*.deb "$scratch/$version.deb"
done
rm -r dist
make_realm >"$scratch/kdc.log"
make_site_template
boot_hosts --bind-ro="$site"
start_cluster
if [ "$kind" = restore ]; then
  restores_after_lost_master
  verdict
  exit
fi
if [ "$kind" = master ]; then
  play "the nodes are switched" "exit 0, [1-9]* changed" "$newest" rollout -e "gojn_package=$scratch/0.0.1.deb"
  on m3 inside systemctl start hadoop-hdfs-datanode
  start_client first
  replaces_master_under_its_name
  replaces_master_under_new_name
  on m3 inside systemctl stop client
  expect "none of $(client_log acknowledged | wc -l) acknowledged paths is lost" "" client_misses
  echo "The client's errors:" && client_log failed | cut -c -200
  verdict
  exit
fi
touch "$scratch/writing" "$scratch/acknowledged"
write &
reports_problems
switches_to_gojn
upgrades
warns_of_unknown_name
moves_node
[ "$kind" != tdp ] || grows_to_five
switches_back
rm "$scratch/writing"
expect "none of $(acknowledged) acknowledged directories is lost" "" missing
verdict
