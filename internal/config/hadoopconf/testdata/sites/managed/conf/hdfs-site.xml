<?xml version="1.0" encoding="UTF-8"?>

<!--Written by a cluster manager. Changes are lost.-->
<configuration>
  <property>
    <name>dfs.nameservices</name>
    <value>east,west</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir.east</name>
    <value>qjournal://127.0.0.11:8485;127.0.0.12:8485;127.0.0.13:8485/east</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir.west</name>
    <value>qjournal://127.0.0.11:8485;127.0.0.12:8485;127.0.0.13:8485/west</value>
  </property>
  <property>
    <name>ipc.maximum.data.length</name>
    <value>1024</value>
  </property>
  <property>
    <name>dfs.cluster.administrators</name>
    <value> hadoop</value>
  </property>
  <property>
    <name>dfs.http.policy</name>
    <value>HTTP_ONLY</value>
  </property>
  <property>
    <name>dfs.image.transfer.timeout</name>
    <value>120000</value>
  </property>
</configuration>
