<?xml version="1.0"?>
<!-- All containers read this file, including the JournalNodes, whatever the Hadoop release. The intervals are short so
     that a failover is easy to watch. They are not suitable for production. -->
<configuration>
  <property><name>dfs.nameservices</name><value>ns1</value></property>
  <property><name>dfs.ha.namenodes.ns1</name><value>nn1,nn2</value></property>
  <property><name>dfs.namenode.rpc-address.ns1.nn1</name><value>nn1:8020</value></property>
  <property><name>dfs.namenode.rpc-address.ns1.nn2</name><value>nn2:8020</value></property>
  <property><name>dfs.namenode.http-address.ns1.nn1</name><value>nn1:9870</value></property>
  <property><name>dfs.namenode.http-address.ns1.nn2</name><value>nn2:9870</value></property>
  <property><name>dfs.namenode.shared.edits.dir</name><value>qjournal://jn1:8485;jn2:8485;jn3:8485/ns1</value></property>
  <property><name>dfs.client.failover.proxy.provider.ns1</name>
    <value>org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider</value></property>
  <property><name>dfs.ha.automatic-failover.enabled</name><value>true</value></property>
  <!-- No container runs sshd. -->
  <property><name>dfs.ha.fencing.methods</name><value>shell(/bin/true)</value></property>

  <!-- /data is a volume in every container. -->
  <property><name>dfs.journalnode.edits.dir</name><value>/data</value></property>
  <property><name>dfs.namenode.name.dir</name><value>/data/name</value></property>
  <property><name>dfs.datanode.data.dir</name><value>/data/blocks</value></property>

  <property><name>dfs.replication</name><value>1</value></property>
  <property><name>dfs.blocksize</name><value>1048576</value></property>
  <property><name>dfs.heartbeat.interval</name><value>1</value></property>
  <property><name>dfs.namenode.safemode.extension</name><value>0</value></property>
  <property><name>dfs.namenode.datanode.registration.ip-hostname-check</name><value>false</value></property>
  <property><name>dfs.ha.tail-edits.period</name><value>1</value></property>
  <property><name>dfs.ha.log-roll.period</name><value>3</value></property>
  <property><name>dfs.ha.allow.stale.reads</name><value>true</value></property>
</configuration>
