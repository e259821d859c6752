<?xml version="1.0"?>
<configuration><include href="more.xml"/><property><name>t.b</name><value>1</value></property></configuration>
