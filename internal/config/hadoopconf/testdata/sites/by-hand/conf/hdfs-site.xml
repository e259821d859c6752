<?xml version="1.0" encoding="UTF-8"?>
<?xml-stylesheet type="text/xsl" href="configuration.xsl"?>
<configuration>
  <property>
    <name>dfs.nameservices</name>
    <value>lake</value>
  </property>
  <property>
    <name>dfs.ha.namenodes.lake</name>
    <value>nn1,nn2</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.lake.nn1</name>
    <value>127.0.0.21:8020</value>
  </property>
  <property>
    <name>dfs.namenode.rpc-address.lake.nn2</name>
    <value>127.0.0.22:8020</value>
  </property>
  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>qjournal://127.0.0.11:8485;127.0.0.12:8485;127.0.0.13:8485/lake</value>
  </property>
  <property>
    <name>dfs.ha.fencing.methods</name>
    <value>
      sshfence
      shell(/bin/true)
    </value>
  </property>
  <!-- <property><name>dfs.journalnode.handler.count</name><value>1</value></property> -->
  <property>
    <name>dfs.journalnode.handler.count</name>
    <value>8</value>
  </property>
  <property>
    <name>dfs.journalnode.handler.count</name>
    <value> 12 </value>
  </property>
  <property>
    <name>dfs.permissions</name>
    <value>false</value>
  </property>
  <property>
    <name>dfs.namenode.name.dir</name>
    <value>file://${hadoop.tmp.dir}/name</value>
  </property>
</configuration>
