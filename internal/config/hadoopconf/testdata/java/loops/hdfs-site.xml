<?xml version="1.0"?>
<configuration>
  <property><name>t.self</name><value>x${t.self}</value></property>
  <property><name>t.p</name><value>${t.q}</value></property>
  <property><name>t.q</name><value>${t.p}</value></property>
</configuration>
