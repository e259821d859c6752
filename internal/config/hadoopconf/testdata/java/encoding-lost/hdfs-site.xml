<?xml version="1.0" encoding="GBK"?>
<!-- 日志 -->
<configuration>
<property>
  <name>t.a</name>
  <value>a�b</value>
  <description>日志</description>
</property>
</configuration>
