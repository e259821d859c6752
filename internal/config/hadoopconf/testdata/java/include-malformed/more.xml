<configuration>
<property>