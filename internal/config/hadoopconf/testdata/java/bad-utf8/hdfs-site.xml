<?xml version="1.0" encoding="UTF-8"?>
<!-- 日志节点的目录 -->
<configuration>
<property>
  <name>t.a</name>
  <value>x</value>
  <description>日志节点的目录</description>
</property>
</configuration>
