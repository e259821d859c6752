<?xml version="1.1" encoding="UTF-8"?>
<configuration><property><name>t.a</name><value>grün</value></property></configuration>
