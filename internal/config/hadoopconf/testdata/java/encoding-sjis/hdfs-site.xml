<?xml version="1.0" encoding="Shift_JIS"?>
<!-- ジャーナルの場所 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/データ～表示－能</value>
  <description>ジャーナルの場所</description>
</property>
</configuration>
