<?xml version="1.0" encoding="ISO-8859-15"?>
<!-- Répertoire des journaux, 5 € -->
<configuration>
<property>
  <name>t.a</name>
  <value>/données/€œ</value>
  <description>Répertoire des journaux, 5 €</description>
</property>
</configuration>
