<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <property>
    <name>dfs.nameservices</name>
    <value>lake</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>qjournal://127.0.0.11:8485;127.0.0.12:8485;127.0.0.13:8485/lake<value>
  </property>
</configuration>
