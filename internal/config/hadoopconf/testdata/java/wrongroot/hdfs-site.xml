<?xml version="1.0"?>
<config><property><name>t.a</name><value>1</value></property></config>
