<?xml version="1.0" encoding="EUC-JP"?>
<!-- ジャーナルの場所 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/データ/表示</value>
  <description>ジャーナルの場所</description>
</property>
</configuration>
