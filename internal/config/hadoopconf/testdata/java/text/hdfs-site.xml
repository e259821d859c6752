<?xml version="1.0"?>
<!DOCTYPE configuration [ <!ENTITY who "world"> ]>
<configuration>
  <property><name>t.comment</name><value>a<!-- c -->b</value></property>
  <property><name>t.cdata</name><value><![CDATA[<x> & y]]></value></property>
  <property><name>t.textcdata</name><value>a<![CDATA[b]]>c</value></property>
  <property><name>t.cdatatext</name><value><![CDATA[b]]>c</value></property>
  <property><name>t.entity</name><value>&lt;&amp;&#65;&who;</value></property>
  <property><name>t.<!-- x -->name</name><value>1</value></property>
  <property><name>t.lines</name><value>
    one
    two
  </value></property>
  <property><name>t.utf8</name><value>grün</value></property>
</configuration>
