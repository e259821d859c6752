#!/bin/bash
# Starts a process in a container of the JVM image. The argument is zookeeper, namenode, zkfc, datanode, or else dfs or a Java
# class, followed by its arguments. Hadoop's jars are mounted at /opt/hadoop, and the site files at /etc/hadoop/conf. If its
# volume is empty, nn1 formats the namespace and nn2 bootstraps from nn1, so `docker compose up` needs no other steps.
set -euo pipefail

hdfs=org.apache.hadoop.hdfs
path='/etc/hadoop/conf:/opt/hadoop:/opt/hadoop/lib/*'
run() { java -Xmx"${HEAP:-128m}" -cp "$path" "$@"; }
start() { exec java -Xmx"${HEAP:-128m}" -cp "$path" "$@"; }
await() { # await <host> <port>
  until (: <"/dev/tcp/$1/$2") 2>/dev/null; do sleep 0.2; done
}

case $1 in
zookeeper) start org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/hadoop/conf/zoo.cfg ;;
namenode)
  if [ ! -e /data/name/current/VERSION ]; then
    if [ "$(hostname)" = nn1 ]; then
      run $hdfs.server.namenode.NameNode -format -nonInteractive -clusterId CID-docker || {
        echo "hadoop.sh: nn1 could not format; if the JournalNodes hold edits of another release: make docker-down" >&2
        exit 1
      }
    else
      await nn1 8020
      run $hdfs.server.namenode.NameNode -bootstrapStandby -nonInteractive
    fi
  fi
  start $hdfs.server.namenode.NameNode
  ;;
zkfc)
  await zk 2181
  # Exit code 2 means that the parent znode already exists.
  run $hdfs.tools.DFSZKFailoverController -formatZK -nonInteractive || [ $? -eq 2 ]
  start $hdfs.tools.DFSZKFailoverController
  ;;
datanode) start $hdfs.server.datanode.DataNode ;;
dfs) path=/etc/hadoop/conf/clients:$path start org.apache.hadoop.fs.FsShell "${@:2}" ;;
*) start "$@" ;;
esac
