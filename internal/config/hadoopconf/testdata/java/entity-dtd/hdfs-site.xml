<!DOCTYPE configuration SYSTEM "sub/site.dtd" [
  <!ENTITY first "of the site file">
  <!ENTITY % names SYSTEM "sub/names.ent">
  %names;
  <!ENTITY second "of the site file">
]>
<configuration>
  <property><name>t.first</name><value>&first;</value></property>
  <property><name>t.second</name><value>&second;</value></property>
  <property><name>t.third</name><value>&third;</value></property>
  &file;
</configuration>
