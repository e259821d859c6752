<?xml version="1.0" encoding="UTF-8"?>

<!--Written by a cluster manager. Changes are lost.-->
<configuration>
  <property>
    <name>ssl.server.keystore.type</name>
    <value>jks</value>
  </property>
  <property>
    <name>ssl.server.keystore.location</name>
    <value>/etc/security/server.jks</value>
  </property>
  <property>
    <name>ssl.server.keystore.password</name>
    <value>not-a-secret</value>
  </property>
</configuration>
