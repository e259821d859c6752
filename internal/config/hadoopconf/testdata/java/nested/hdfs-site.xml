<?xml version="1.0"?>
<configuration>
  <configuration><property><name>t.a</name><value>1</value></property>
    <configuration><property><name>t.b</name><value>1</value></property></configuration>
  </configuration>
</configuration>
