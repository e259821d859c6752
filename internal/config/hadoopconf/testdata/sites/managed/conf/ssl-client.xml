<?xml version="1.0" encoding="UTF-8"?>

<!--Written by a cluster manager. Changes are lost.-->
<configuration>
  <property>
    <name>ssl.client.truststore.type</name>
    <value>jks</value>
  </property>
  <property>
    <name>ssl.client.truststore.reload.interval</name>
    <value>10000</value>
  </property>
</configuration>
