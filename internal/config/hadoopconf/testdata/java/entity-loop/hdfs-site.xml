<!DOCTYPE configuration [<!ENTITY x SYSTEM "x.ent">]>
<configuration>&x;</configuration>
