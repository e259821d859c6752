<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>A</value></property>
  <property><name>t.b</name><value>${t.a}/${t.a}</value></property>
  <property><name>t.c</name><value>${t.none}-${t.a}</value></property>
  <property><name>t.d</name><value>${t.a}-${t.none}-${t.a}</value></property>
  <property><name>t.user</name><value>${user.name}</value></property>
  <property><name>t.odd</name><value>${} ${ t.a} ${t a} $${t.a} {t.a} ${t.a ${${t.name}}</value></property>
  <property><name>t.name</name><value>t.a</value></property>
  <property><name>t.inner</name><value>x${${t.name}}y</value></property>
  <property><name>t.w20</name><value>${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}</value></property>
  <property><name>t.w21</name><value>${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}${t.a}</value></property>
  <property><name>t.spaces</name><value>${t.a }${t.a}</value></property>
  <property><name>t.space</name><value> S </value></property>
  <property><name>t.raw</name><value>[${t.space}]</value></property>
  <property><name>fs.default.name</name><value>hdfs://x</value></property>
  <property><name>t.dep</name><value>${fs.default.name}|${fs.defaultFS}</value></property>
  <property><name>t.dir</name><value>${hadoop.tmp.dir}/j</value></property>
</configuration>
