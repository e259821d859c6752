<?xml version="1.0"?>
<configuration>
  <property><name>t.a</name><value>${env.GOJN_SET}</value></property>
  <property><name>t.b</name><value>${env.GOJN_UNSET}</value></property>
  <property><name>t.c</name><value>${env.GOJN_UNSET-def}</value></property>
  <property><name>t.d</name><value>${env.GOJN_UNSET:-def}</value></property>
  <property><name>t.e</name><value>${env.GOJN_EMPTY-def}</value></property>
  <property><name>t.f</name><value>${env.GOJN_EMPTY:-def}</value></property>
  <property><name>t.g</name><value>${env.GOJN_SET:-def}${env.GOJN_SET-def}</value></property>
  <property><name>t.h</name><value>${env.GOJN_UNSET:-${t.x}}</value></property>
  <property><name>t.i</name><value>${env.}</value></property>
  <property><name>env.GOJN_UNSET</name><value>key</value></property>
  <property><name>t.j</name><value>${env.GOJN_UNSET:-}|</value></property>
  <property><name>t.k</name><value>${env.GOJN_UNSET:x-y}</value></property>
</configuration>
