#!/usr/bin/env bash
# Backs up the cluster of docs/new-cluster.md with the service, rehearses a restore, and carries it out with the script, on booted hosts.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/new-cluster-test.sh iproute2

as_root() { # as_root <host> <commands> ends their output with the exit code.
  local code=0
  on "$1" inside env HADOOP_CONF_DIR=/etc/hadoop/conf HADOOP_USER_NAME=hdfs bash -c "cd /root; $2" </dev/null 2>&1 || code=$?
  echo "exit $code"
}

on m3 java_unit hadoop-hdfs-datanode conf datanode
expect "a DataNode starts" "*exit 0" as_root m3 "systemctl daemon-reload && systemctl start hadoop-hdfs-datanode"
await "a file is written" "*exit 0" as_root m1 "seq 99999 >file && hdfs dfs -put -f file /kept"
expect "the backup service starts" "*exit 0" as_root m1 "$(block backup-service backup) && sed -i 's/TARGET=/TARGET = /' /etc/default/gojn-backup"
expect "a directory is created by mistake" "*exit 0" as_root m1 "hdfs dfs -mkdir /mistake"
await "the backup has it" "*/mistake*exit 0" as_root m1 "journalnode edits dump --op mkdir /backup/hdfs"
txid=$(as_root m1 "journalnode edits dump --op mkdir /backup/hdfs" | awk '/mistake/ { print $1 - 1 }')
printed=$(as_root m1 "journalnode restore --yes --to $txid --systemd all /backup/hdfs restored")
script=$(sed -n 's|.*: bash /root/\(.*\) rehearse$|\1|p' <<<"$printed")
for host in m2 m3; do cp "${works[m1]}/root/root/$script" "${works[$host]}/root/root"; done

expect "the rehearsal loads the namespace" "*Last txid: $txid. Files and directories: 2. Blocks: 1.*exit 0" as_root m1 "bash $script rehearse"
expect "and the cluster still works" "*3 of 3 nodes receive*exit 0" follow m1 activate

while read -r step where <&3; do
  case $where in
  nn1* | the\ host*) these=(m1) ;;
  each\ other*) these=(m2) ;;
  each\ NameNode*) these=(m1 m2) ;;
  each\ DataNode*) these=(m3) ;;
  *) these=("${hosts[@]}") ;;
  esac
  case $where in
  nn1*) expect "step $step refuses on m2" "*has changed nothing*exit 1" as_root m2 "bash $script $step" ;;
  each\ other* | each\ DataNode*) expect "step $step refuses on m1" "*has changed nothing*exit 1" as_root m1 "bash $script $step" ;;
  esac
  for host in "${these[@]}"; do expect "step $step on $host" "*is done on this host*exit 0" as_root "$host" "bash $script $step"; done
done 3< <(sed -n 's/^# *\([1-9][0-9]*\)\. On \([^:]*\):.*/\1 \2/p' <<<"$printed")

expect "the file is intact, and the mistake is undone" "*exit 0" as_root m1 "hdfs dfs -get /kept back && cmp file back && hdfs dfs -mkdir /mistake"
await "the service saves to a new target" "*exit 0" as_root m1 "journalnode restore --dry-run /backup/hdfs/after-restore-*"
verdict
