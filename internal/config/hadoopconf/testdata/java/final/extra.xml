<configuration>
  <property><name>t.f</name><value>2</value></property>
  <property><name>t.g</name><value>conf</value></property>
  <property><name>dfs.journalnode.handler.count</name><value>8</value></property>
</configuration>
