<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>1</value></property>
  <property><name>t.a</name><value>2</value></property>
  <property><name> t.trim </name><value> x </value></property>
  <property><name>t.src</name><value>v</value><source>someone</source></property>
</configuration>
