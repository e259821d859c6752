<?xml version="1.0" encoding="UTF-8"?>

<!--Written by a cluster manager. Changes are lost.-->
<configuration>
  <property>
    <name>security.qjournal.service.protocol.acl</name>
    <value>hdfs hadoop</value>
  </property>
  <property>
    <name>security.client.protocol.acl</name>
    <value>*</value>
  </property>
</configuration>
