<?xml version="1.0"?>
<configuration>
  <property name="t.a" value="1" final="true"/>
  <property name="t.b" value=""/>
  <property name=" t.c " value=" x "/>
  <property name="t.d" value="1"><value>2</value></property>
  <property name="t.e"><value>2</value></property>
  <property name="t.a" value="2"/>
  <property name="t.f" value="two
lines"/>
</configuration>
