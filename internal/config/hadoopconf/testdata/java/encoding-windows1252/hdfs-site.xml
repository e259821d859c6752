<?xml version="1.0" encoding="windows-1252"?>
<!-- Répertoire des “journaux” – œuvre -->
<configuration>
<property>
  <name>t.a</name>
  <value>/données/€…</value>
  <description>Répertoire des “journaux” – œuvre</description>
</property>
</configuration>
