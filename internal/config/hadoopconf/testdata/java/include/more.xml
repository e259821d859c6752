<?xml version="1.0"?>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
  <property><name>t.a</name><value>included</value></property>
  <property><name>t.b</name><value>included</value></property>
  <property><name>t.more</name><value>1</value></property>
  <xi:include href="deep.xml"/>
</configuration>
