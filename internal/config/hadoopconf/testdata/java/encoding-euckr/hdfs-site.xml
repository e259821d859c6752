<?xml version="1.0" encoding="EUC-KR"?>
<!-- 저널 노드의 디렉터리 -->
<configuration>
<property>
  <name>t.a</name>
  <value>/데이터/저널</value>
  <description>저널 노드의 디렉터리</description>
</property>
</configuration>
