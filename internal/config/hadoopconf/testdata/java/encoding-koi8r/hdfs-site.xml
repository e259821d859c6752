<?xml version="1.0" encoding="KOI8-R"?>
<!-- Каталог журналов -->
<configuration>
<property>
  <name>t.a</name>
  <value>/данные/журнал</value>
  <description>Каталог журналов</description>
</property>
</configuration>
