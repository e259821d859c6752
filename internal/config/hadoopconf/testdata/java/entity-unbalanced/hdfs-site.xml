<!DOCTYPE configuration [<!ENTITY x SYSTEM "x.ent">]>
<configuration>&x;<value>1</value></property></configuration>
