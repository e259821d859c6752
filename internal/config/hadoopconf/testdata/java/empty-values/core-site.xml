<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>1</value></property>
  <property><name>t.b</name><value>1</value></property>
  <property><name>t.c</name><value>1</value></property>
  <property><name>t.d</name><value>1</value></property>
</configuration>
