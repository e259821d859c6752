<?xml version="1.0" encoding="gb2312"?>
<!-- 日志节点的目录 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/数据·一——二</value>
  <description>日志节点的目录</description>
</property>
</configuration>
