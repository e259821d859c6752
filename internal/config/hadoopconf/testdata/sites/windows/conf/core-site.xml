<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <!-- 集群的名称 -->
  <property>
    <name>fs.defaultFS</name>
    <value>hdfs://win</value>
  </property>
</configuration>
