<?xml version="1.0"?>
<configuration>
  <property><name>dfs.federation.nameservices</name><value>ns1</value></property>
  <property><name>dfs.https.address</name><value>h:1</value></property>
</configuration>
