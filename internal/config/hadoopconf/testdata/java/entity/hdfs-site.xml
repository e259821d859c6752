<?xml version="1.0"?>
<!DOCTYPE configuration [
  <!-- <!ENTITY shared SYSTEM "nosuch.xml"> -->
  <!ENTITY shared SYSTEM "sub/shared.ent">
  <!ENTITY shared SYSTEM "nosuch.xml">
  <!ENTITY inner PUBLIC "-//gojn//test" 'inner.ent'>
  <!ENTITY hosts SYSTEM "sub/host%20list.txt">
  <!ENTITY unused SYSTEM "nosuch.xml">
  <!ENTITY who "it's &#34;&where;&#34; &amp; &#38;#60;">
  <!ENTITY where "here">
  <!ENTITY markup "<property><name>t.markup</name><value>&where;</value></property>">
]>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude">
  <property><name>t.before</name><value>site</value></property>
  &shared;
  <property><name>t.after</name><value>site</value></property>
  <property><name>t.closed</name><value>site</value></property>
  <property><name>t.hosts</name><value>a&lt;,&hosts;,z</value></property>
  <property><name>t.who</name><value>&who;</value></property>
  <property><name>t.quoted</name><value>&amp;hosts;<!-- &unused; --></value></property>
  <property><name>t.cdata</name><value><![CDATA[&unused;]]></value></property>
  &markup;
  <xi:include href="sub/included.xml"/>
</configuration>
