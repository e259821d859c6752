<?xml version="1.0"?>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude"><xi:include href="more.xml"><xi:fallback/></xi:include></configuration>
