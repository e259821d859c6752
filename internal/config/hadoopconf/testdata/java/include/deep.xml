<configuration><property><name>t.deep</name><value>1</value><final>true</final></property></configuration>
