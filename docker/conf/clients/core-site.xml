<?xml version="1.0"?>
<!-- Clients read this file in place of ../core-site.xml. No daemon may have its RPC timeouts; see docs/operations.md. -->
<configuration>
  <property><name>fs.defaultFS</name><value>hdfs://ns1</value></property>
  <property><name>ipc.client.connect.timeout</name><value>2000</value></property>
  <property><name>ipc.client.rpc-timeout.ms</name><value>20000</value></property>
  <property><name>ipc.client.ping</name><value>false</value></property>
  <property><name>ipc.ping.interval</name><value>20000</value></property>
</configuration>
