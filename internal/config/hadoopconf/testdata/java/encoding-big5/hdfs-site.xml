<?xml version="1.0" encoding="Big5"?>
<!-- 日誌節點的目錄 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/資料/日誌</value>
  <description>日誌節點的目錄</description>
</property>
</configuration>
