<?xml version="1.0"?>
<configuration>
  <property><name>fs.defaultFS</name><value>hdfs://new</value></property>
  <property><name>fs.default.name</name><value>hdfs://old</value></property>
</configuration>
