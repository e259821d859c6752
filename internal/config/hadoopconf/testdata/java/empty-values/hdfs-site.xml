<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value></value></property>
  <property><name>t.b</name><value/></property>
  <property><name>t.c</name></property>
  <property><name>t.d</name><value> </value></property>
  <property><name>t.e</name><value></value></property>
</configuration>
