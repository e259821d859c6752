<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>2</value></property>
  <property><name>t.b</name><value>2</value></property>
  <property><name>t.c</name><value>2</value></property>
  <property><name>t.e</name><value>2</value></property>
  <property><name>t.f</name><value>1</value><final>true</final></property>
  <property><name>dfs.journalnode.handler.count</name><value>7</value></property>
</configuration>
