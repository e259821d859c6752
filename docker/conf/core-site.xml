<?xml version="1.0"?>
<configuration>
  <property><name>fs.defaultFS</name><value>hdfs://ns1</value></property>
  <property><name>hadoop.tmp.dir</name><value>/tmp/hadoop</value></property>
  <property><name>ha.zookeeper.quorum</name><value>zk:2181</value></property>
  <property><name>ha.zookeeper.session-timeout.ms</name><value>4000</value></property>
  <property><name>ha.health-monitor.check-interval.ms</name><value>500</value></property>
  <property><name>ha.health-monitor.connect-retry-interval.ms</name><value>500</value></property>
  <!-- The address of a stopped container does not respond. See "Fail over from a dead machine" in docs/operations.md. -->
  <property><name>ipc.client.connect.timeout</name><value>2000</value></property>
</configuration>
