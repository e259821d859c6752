<?xml version="1.0" encoding="GBK"?>
<configuration>
  <!-- 日志节点的地址 -->
  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>qjournal://127.0.0.11:8485;127.0.0.12:8485;127.0.0.13:8485/win</value>
  </property>
  <property>
    <name>site.note</name>
    <value>测试集群</value>
  </property>
  <property>
    <name>dfs.nameservices</name>
    <value>win</value>
  </property>
  <property>
    <name>dfs.ha.namenodes.win</name>
    <value>nn1,nn2</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.win.nn1</name>
    <value>127.0.0.21:8020</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.win.nn2</name>
    <value>127.0.0.22:8020</value>
  </property>
</configuration>
