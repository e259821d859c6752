#!/usr/bin/env bash
# Restarts three JournalNodes one after the other with nothing but systemctl, in a booted Debian, while a NameNode writes
# and no standby rolls the edit log. It does so with and without Kerberos. As a control, the NameNode must abort once the
# unit's ExecStartPost is turned off. The NameNode and the KDC are the host's programs, in the container's network.
# Arguments: Debian releases, by default bookworm.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

patience=300 # JVMs start slowly
prefix=/opt/gojn
nodes=("$unit" jn2 jn3)
site=$scratch/site # has the same path in the container
export KRB5_CONFIG=$site/krb5.conf KRB5_KDC_PROFILE=$site/kdc.conf KRB5CCNAME=FILE:$scratch/tickets

# background <log> <command...> starts a program in the container's network. It ends with this script at the latest.
background() { setpriv --pdeathsig KILL nsenter -t "$leader" -n -- "${@:2}" >>"$scratch/$1" 2>&1 & }
finish() { kill -KILL "$1" 2>/dev/null || true; wait "$1" 2>/dev/null || true; }

make_realm() {
  local principal
  printf '%s\n' '[libdefaults]' 'default_realm = EXAMPLE.COM' 'dns_canonicalize_hostname = false' 'qualify_shortname = ""' 'rdns = false' \
    '[realms]' 'EXAMPLE.COM = {' 'kdc = 127.0.0.1' '}' >"$KRB5_CONFIG"
  printf '%s\n' '[realms]' 'EXAMPLE.COM = {' "database_name = $scratch/principals" "key_stash_file = $scratch/stash" '}' >"$KRB5_KDC_PROFILE"
  kdb5_util create -s -P master
  for principal in nn jn HTTP; do
    kadmin.local addprinc -randkey $principal/localhost
    kadmin.local ktadd -k "$site/$principal.keytab" $principal/localhost
  done
  chmod 644 "$site"/*.keytab
}

configure() { # configure <simple or kerberos>
  # shellcheck disable=SC2016 # Hadoop expands the rule
  xml fs.defaultFS hdfs://ns1 hadoop.security.authentication "$1" \
    hadoop.security.auth_to_local 'RULE:[2:$1]([nj]n)s/.*/hdfs/ DEFAULT' \
    hadoop.http.filter.initializers org.apache.hadoop.security.AuthenticationFilterInitializer hadoop.http.authentication.type "$1" \
    hadoop.http.authentication.kerberos.principal HTTP/localhost@EXAMPLE.COM \
    hadoop.http.authentication.kerberos.keytab "$site/HTTP.keytab" >"$site/core-site.xml"
  xml dfs.nameservices ns1 dfs.ha.namenodes.ns1 nn1,nn2 dfs.ha.namenode.id nn1 dfs.namenode.name.dir "$work/name-$1" \
    dfs.namenode.rpc-address.ns1.nn1 localhost:8020 dfs.namenode.http-address.ns1.nn1 localhost:9870 \
    dfs.namenode.rpc-address.ns1.nn2 localhost:8021 dfs.namenode.http-address.ns1.nn2 localhost:9871 \
    dfs.namenode.shared.edits.dir 'qjournal://localhost:8485;localhost:8486;localhost:8487/ns1' dfs.block.access.token.enable true \
    dfs.namenode.kerberos.principal nn/localhost@EXAMPLE.COM dfs.namenode.keytab.file "$site/nn.keytab" \
    dfs.journalnode.kerberos.principal jn/localhost@EXAMPLE.COM dfs.journalnode.keytab.file "$site/jn.keytab" \
    dfs.journalnode.kerberos.internal.spnego.principal HTTP/localhost@EXAMPLE.COM \
    dfs.web.authentication.kerberos.principal HTTP/localhost@EXAMPLE.COM \
    dfs.web.authentication.kerberos.keytab "$site/HTTP.keytab" >"$site/hdfs-site.xml"
}

# install_nodes sets up three services from the shipped unit. The first has the manual's mount sandbox, the second
# another user, and the third only the system calls that systemd 219 would allow.
install_nodes() {
  local i options shipped=$prefix/share/gojn/$unit.service
  printf '127.0.0.1 localhost %s\n' "$(inside hostname)" | inside tee /etc/hosts >/dev/null
  inside $prefix/bin/gojn-switch install
  inside useradd --system journal
  inside cp $shipped /etc/systemd/system/jn2.service
  inside sed -e 's/@system-service //' $shipped | inside tee /etc/systemd/system/jn3.service >/dev/null
  for i in 0 1 2; do
    options="-D dfs.journalnode.edits.dir=/data/$((i + 1))/journal -D dfs.journalnode.rpc-address=localhost:$((8485 + i))"
    options+=" -D dfs.journalnode.http-address=localhost:$((8480 + i))"
    unit=${nodes[i]} drop_in /etc node.conf "Environment=HADOOP_CONF_DIR=$site KRB5_CONFIG=$KRB5_CONFIG 'JOURNALNODE_ARGS=$options'"
  done
  unit=jn2 drop_in /etc user.conf User=journal StateDirectory= WorkingDirectory=/ Environment=HADOOP_USER_NAME=hdfs
  inside install -d -o hdfs -m 700 /data/{1,3}/journal
  inside install -d -o journal -m 700 /data/2/journal
  inside systemctl enable "${nodes[@]}"
  steps strict
}

web() { in_net curl -sf --noproxy '*' -m 60 --negotiate -u : -X "$1" "http://localhost:9870/$2&user.name=hdfs"; }
name_node_state() { web GET 'jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus' | grep '"State"' || echo down; }

start_kdc() {
  background kdc.log krb5kdc -n
  kdc=$!
  await "the KDC is up" "" in_net kinit -kt "$site/nn.keytab" nn/localhost
}

activate() { in_net "${jvm[@]}" $hdfs.tools.DFSHAAdmin -transitionToActive --forceactive nn1 >>"$scratch/nn.log" 2>&1 && name_node_state; }
start_name_node() {
  background nn.log "${jvm[@]}" $hdfs.server.namenode.NameNode
  name_node=$!
  await "the NameNode is up" '*standby*' name_node_state
  await "and active" '*active*' activate
}

write() { # creates directories until the NameNode fails
  local n=1
  while web PUT "webhdfs/v1/d$n?op=MKDIRS" >/dev/null; do
    echo "d$((n++))" >>"$scratch/acknowledged"
    sleep 0.05
  done
}
acknowledged() { wc -l <"$scratch/acknowledged"; }
progress() { if [ "$(acknowledged)" -gt "$1" ]; then echo writes; fi; }
keeps_writing() { patience=60 await "$1" writes progress $(($(acknowledged) + 5)); }
missing() { comm -23 <(sort "$scratch/acknowledged") <(web GET 'webhdfs/v1/?op=LISTSTATUS' | grep -oE '"d[0-9]+"' | tr -d '"' | sort); }

restart_each() {
  local service
  for service in "${nodes[@]}"; do inside systemctl restart "$service"; done
}

survives_restarts() {
  local began=$SECONDS
  for _ in 1 2 3; do restart_each; done
  keeps_writing "the NameNode survives nine restarts, which took $((SECONDS - began)) s"
}

may_not_roll() {
  unit=jn2 drop_in /etc zz.conf Environment=HADOOP_USER_NAME=
  expect "a node whose user may not roll starts" "" sysd restart jn2
  unit=jn2 await "and logs the reason" "*not rolled: NameNode nn1 refuses journal*" log
  unit=jn2 drop_in /etc zz.conf
  inside systemctl restart jn2
}

aborts_without_roll() {
  steps no-roll
  inside systemctl restart $unit
  inside systemctl restart jn2
  await "control: without the roll the NameNode aborts" down name_node_state
  inside rm /etc/systemd/system/$unit.service.d/no-roll.conf
}

cold_boot() {
  finish "$name_node"
  finish "$kdc"
  wait "$writer"
  restart_machine
  expect "all nodes start at boot, without a NameNode or a KDC" "active active active " sysd is-active "${nodes[@]}"
  start_kdc
  rm "$work/name-$1"/current/edits_* # The NameNode must read the edits from the nodes.
  start_name_node
  expect "none of $(acknowledged) edits is lost" "" missing
}

run_site() { # run_site <simple or kerberos>
  echo "authentication: $1"
  inside systemctl stop "${nodes[@]}"
  inside rm -rf /data/{1,2,3}/journal/ns1
  configure "$1"
  inside systemctl start "${nodes[@]}"
  in_net "${jvm[@]}" $hdfs.server.namenode.NameNode -format -force >>"$scratch/nn.log" 2>&1
  start_name_node
  : >"$scratch/acknowledged"
  write &
  writer=$!
  keeps_writing "it writes"
  survives_restarts
  [ "$1" = kerberos ] || may_not_roll
  keeps_writing "it still writes"
  aborts_without_roll
  cold_boot "$1"
  finish "$name_node"
}

for program in curl krb5kdc kadmin.local kinit; do command -v $program >/dev/null || lacking "there is no $program"; done
jdk=$(compat-tests/hadoop/jdk.sh 17) || lacking "there is no JDK 17"
jars=$(go run ./compat-tests/fetch 3.4.2)
hdfs=org.apache.hadoop.hdfs
jvm=("$jdk/bin/java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true -DHADOOP_USER_NAME=hdfs
  -Djava.security.krb5.conf="$KRB5_CONFIG" -Djdk.net.hosts.file="$site/hosts" --add-opens=java.base/java.lang=ALL-UNNAMED
  -cp "$site:$jars/lib/*:$jars")
make build
install -d "$site"
echo "127.0.0.1 localhost $HOSTNAME" >"$site/hosts"
make_realm >"$scratch/kdc.log"
for release in "${@:-bookworm}"; do
  new_root "$release"
  make install DESTDIR="$work/root" PREFIX=$prefix
  configure simple
  boot "$release" --bind-ro="$site"
  install_nodes
  start_kdc
  run_site simple
  run_site kerberos
  finish "$kdc"
  halt
done
verdict
