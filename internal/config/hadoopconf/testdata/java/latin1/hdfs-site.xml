<?xml version="1.0" encoding="ISO-8859-1"?>
<configuration><property><name>t.a</name><value>grün</value></property></configuration>