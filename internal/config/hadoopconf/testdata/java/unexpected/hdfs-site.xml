<?xml version="1.0"?>
<configuration>
  text
  <propety><name>t.a</name><value>1</value></propety>
  <property><name>t.b</name><value>1</value><description>d<b>x</b></description></property>
  <property><value>lonely</value></property>
  <property><name>t.c</name><value>1</value><name>t.d</name></property>
  <property><name>t.e</name><value>1</value><value>2</value></property>
</configuration>
