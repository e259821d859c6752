<?xml version="1.0" encoding="UTF-8"?>

<!--Written by a cluster manager. Changes are lost.-->
<configuration>
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://east</value>
    <final>true</final>
  </property>
  <property>
    <name>hadoop.security.authentication</name>
    <value>simple</value>
  </property>
  <property>
    <name>hadoop.security.authorization</name>
    <value>true</value>
  </property>
  <property>
    <name>hadoop.rpc.protection</name>
    <value>authentication</value>
  </property>
  <property>
    <name>hadoop.security.auth_to_local</name>
    <value>DEFAULT</value>
  </property>
  <property>
    <name>ipc.maximum.data.length</name>
    <value>134217728</value>
    <final>true</final>
  </property>
</configuration>
