<?xml version="1.0"?>
<configuration><property><name>t.a</name><value>1</value></property></configuration>
