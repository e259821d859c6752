<!DOCTYPE configuration [<!ENTITY own SYSTEM "own.ent">]>
<configuration>&own;</configuration>
