#!/usr/bin/env bash
# Backs up the cluster of docs/new-cluster.md with the service, rehearses a restore, undoes it after each step, and carries it out with the
# script, on booted hosts. The name directories have moved since the backup's fsimage was saved.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/new-cluster-test.sh iproute2 curl

as_root() { # as_root <host> <commands> ends their output with the exit code.
  local code=0
  on "$1" inside env HADOOP_CONF_DIR=/etc/hadoop/conf HADOOP_USER_NAME=hdfs bash -c "cd /root; $2" </dev/null 2>&1 || code=$?
  echo "exit $code"
}

# restore writes a new directory and script on m1, and copies the script to the other hosts.
restore() {
  local host
  printed=$(as_root m1 "rm -rf restored && journalnode restore --yes --to $txid --systemd all /backup/hdfs restored")
  script=$(sed -n 's|.*: bash /root/\(.*\) rehearse$|\1|p' <<<"$printed")
  for host in m2 m3; do cp "${works[m1]}/root/root/$script" "${works[$host]}/root/root"; done
}

# run_steps <pattern> runs the steps whose names match, each on its hosts.
run_steps() {
  local step where these host pids
  while read -r step where <&3; do
    case $where in
    nn1* | the\ host*) these=(m1) ;;
    each\ other*) these=(m2) ;;
    each\ NameNode*) these=(m1 m2) ;;
    each\ DataNode*) these=(m2 m3) ;;
    *) these=("${hosts[@]}") ;;
    esac
    # A JournalNode's start takes 15 seconds without a NameNode, so those hosts run at the same time.
    pids=()
    for host in "${these[@]}"; do
      as_root "$host" "bash $script $step" >"$scratch/step-on-$host" &
      pids+=($!)
      [ "$where" = 'each JournalNode' ] || wait $!
    done
    wait "${pids[@]}"
    for host in "${these[@]}"; do expect "step $step on $host" "*is done on this host*exit 0" cat "$scratch/step-on-$host"; done
  done 3< <({ echo "$printed" && as_root m1 "bash $script undo"; } |
    sed -nE 's/^(# *[0-9]+\. )?On ([^:]*): bash \S+ (\S+)  #.*/\3 \2/p' | grep -E "^($1) ")
  [ "$failed" = 0 ] # The later steps depend on these.
}

start_datanodes() { for host in m2 m3; do on "$host" inside systemctl start hadoop-hdfs-datanode; done; }

for host in m2 m3; do
  on $host java_unit hadoop-hdfs-datanode conf datanode
  on $host inside systemctl daemon-reload
done
start_datanodes
await "a file is written" "*exit 0" as_root m1 "seq 99999 >file && hdfs dfs -put -f file /kept"
expect "the backup service starts" "*exit 0" as_root m1 "$(block backup-service backup) && sed -i 's/TARGET=/TARGET = /' /etc/default/gojn-backup"
expect "a file is deleted by mistake" "*exit 0" as_root m1 "hdfs dfs -touchz /deleted && hdfs dfs -rm -skipTrash /deleted"
expect "and another is written" "*exit 0" as_root m1 "seq 5 >later && hdfs dfs -put later /later"
await "the backup has it" "*/later*exit 0" as_root m1 "journalnode edits dump --op close /backup/hdfs"
txid=$(as_root m1 "journalnode edits dump --op delete /backup/hdfs" | awk '/deleted/ { print $1 - 1 }')

for host in m1 m2; do
  expect "the name directory moves on $host" "*exit 0" as_root $host "systemctl stop hadoop-hdfs-namenode && mv /data/1/name /data/1/moved &&
    sed -i s,/data/1/name,/data/1/moved, /etc/hadoop/conf/hdfs-site.xml && systemctl start hadoop-hdfs-namenode"
done
expect "the cluster works again" "*exit 0" repeat m1 activate

restore
expect "the rehearsal loads the namespace" "*Last txid: $txid. Files and directories: 3. Blocks: 1.*exit 0" as_root m1 "bash $script rehearse"
expect "and the cluster still works" "*3 of 3 nodes receive*exit 0" follow m1 activate
expect "step 7 refuses on m2" "*has changed nothing*exit 1" as_root m2 "bash $script 7"
expect "step 8 refuses on m1" "*has changed nothing*exit 1" as_root m1 "bash $script 8"
expect "step 3 refuses on m1" "*has changed nothing*exit 1" as_root m1 "bash $script 3"

# The DataNodes stay stopped from one attempt to the next, as the undo advises.
for last in ${UNDO_AFTER:-$(seq 10)}; do
  restore
  expect "step 1 needs a confirmation" "*DataNodes*not confirmed*exit 1" as_root m1 "bash $script 1"
  expect "and gets it" "*exit 0" as_root m1 "echo yes | bash $script 1"
  run_steps "$(seq -s '|' "$last")"
  [ "$last" != 6 ] || expect "status sees a restore, and no new cluster" "!(*-format*)" as_root m1 "journalnode status | grep -i restore -A 99 || echo -format"
  run_steps 'undo-.'
  expect "the undo after step $last has lost nothing" "*/kept*/later*exit 0" as_root m1 "hdfs dfs -ls / && ! hdfs dfs -test -e /deleted"
  expect "and has retired the script" "*has been undone*exit 1" as_root m1 "bash $script 1"
done
start_datanodes
await "the files are intact" "*exit 0" as_root m1 "hdfs dfs -cat /kept /later | cmp - <(cat file later) && hdfs dfs -mkdir -p /after-undo"
await "the backup continues" "*/after-undo*exit 0" as_root m1 "journalnode edits dump --op mkdir /backup/hdfs"
await "status finds nothing wrong" "*exit 0" as_root m1 "journalnode status"

restore
expect "step 1 is confirmed" "*exit 0" as_root m1 "echo yes | bash $script 1"
run_steps '[1-6]'
on m1 inside sh -c 'cp -r /etc/hadoop/conf /etc/hadoop/other && sed -i s,/data/1/moved,/data/1/other, /etc/hadoop/other/hdfs-site.xml'
on m1 java_unit hadoop-hdfs-namenode other namenode
on m1 inside systemctl daemon-reload
expect "a NameNode that exits ends the step with its error" "*/data/1/other*has exited*exit 1" as_root m1 "bash $script 7"
on m1 inside sh -c 'cp -a /data/1/moved /data/1/other'
expect "one that reads other site files is stopped" "*must not become active: it uses /data/1/other*exit 1" as_root m1 "bash $script 7"
on m1 java_unit hadoop-hdfs-namenode conf namenode
on m1 inside systemctl daemon-reload
run_steps '[7-9]|1[0-3]'

expect "the file is intact, and the mistake is undone" "*exit 0" as_root m1 \
  "hdfs dfs -cat /kept | cmp - file && hdfs dfs -test -e /deleted && ! hdfs dfs -test -e /later"
expect "a new file has its own bytes" "*exit 0" as_root m1 "seq 2 6 >new && hdfs dfs -put new /new && hdfs dfs -cat /new | cmp - new"
expect "it is too late for an undo" "*cannot be undone*exit 1" as_root m3 "bash $script undo-1"
await "the service saves to a new target" "*exit 0" as_root m1 "journalnode restore --dry-run /backup/hdfs/after-restore-*"
expect "which a restore of the latest txid names" "*after-restore-*exit 1" as_root m1 "journalnode restore --dry-run --to latest /backup/hdfs x"
verdict
