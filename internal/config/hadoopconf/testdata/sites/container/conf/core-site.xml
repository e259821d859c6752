<configuration>
<property><name>fs.defaultFS</name><value>hdfs://box</value></property>
<property><name>hadoop.http.staticuser.user</name><value>root</value></property>
<property><name>hadoop.proxyuser.web.hosts</name><value>*</value></property>
</configuration>
