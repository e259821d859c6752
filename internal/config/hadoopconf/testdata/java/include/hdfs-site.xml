<?xml version="1.0"?>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
  <property><name>t.a</name><value>1</value></property>
  <xi:include href="more.xml"/>
  <property><name>t.b</name><value>late</value></property>
  <xi:include href="nosuch.xml"><xi:fallback>
    <property><name>t.fall</name><value>back</value></property>
  </xi:fallback></xi:include>
  <xi:include href="more.xml"><xi:fallback>
    <property><name>t.fall2</name><value>back</value></property>
  </xi:fallback></xi:include>
  <xi:include href="nosuch.xml"><xi:fallback/></xi:include>
  <property><name>t.after</name><value>1</value></property>
</configuration>
