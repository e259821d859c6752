<?xml version="1.0" encoding="GBK"?>
<!-- 日志节点的目录——每个节点一个 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/数据/日志</value>
  <description>日志节点的目录——每个节点一个</description>
</property>
</configuration>
