#!/bin/sh
# Stands in for Hadoop's bin/hdfs, which is not among the jars, and also starts ZooKeeper.
hdfs=org.apache.hadoop.hdfs
[ "$1" != --config ] || { HADOOP_CONF_DIR=$2 && shift 2; }
command=$1
shift
case $command in
namenode) class=$hdfs.server.namenode.NameNode ;;
journalnode) class=$hdfs.qjournal.server.JournalNode ;;
datanode) class=$hdfs.server.datanode.DataNode ;;
dfs) class=org.apache.hadoop.fs.FsShell ;;
fsck) class=$hdfs.tools.DFSck ;;
zkfc) class=$hdfs.tools.DFSZKFailoverController ;;
dfsadmin) class=$hdfs.tools.DFSAdmin ;;
haadmin) class=$hdfs.tools.DFSHAAdmin ;;
getconf) class=$hdfs.tools.GetConf ;;
zookeeper) class=org.apache.zookeeper.server.ZooKeeperServerMain ;;
*) echo "no such command: $command" >&2 && exit 2 ;;
esac
exec java "-Dproc_$command" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true \
  -Dzookeeper.admin.enableServer=false -Dzookeeper.sasl.client=false --add-opens=java.base/java.lang=ALL-UNNAMED \
  -cp "${HADOOP_CONF_DIR:-/etc/hadoop/conf}:/opt/hadoop/lib/*:/opt/hadoop" "$class" "$@"
