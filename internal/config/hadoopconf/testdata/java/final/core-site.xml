<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>1</value><final>true</final></property>
  <property><name>t.b</name><value>1</value><final> true </final></property>
  <property><name>t.c</name><final>true</final></property>
  <property><name>t.d</name><value>1</value><final>true</final></property>
  <property><name>t.d</name><value>2</value></property>
  <property><name>t.e</name><value>1</value><final>TRUE</final></property>
  <property><name>dfs.journalnode.handler.count</name><value>9</value><final>true</final></property>
  <property><name>dfs.image.transfer.timeout</name><value>9</value></property>
</configuration>
