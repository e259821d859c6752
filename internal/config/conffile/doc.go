// Package conffile parses the files in a Hadoop configuration directory and the values in them, accepting exactly what
// Java accepts. It knows no keys; package hadoopconf does.
//
//	sitexml*.go     the XML site files, such as hdfs-site.xml
//	properties*.go  log4j.properties and hadoop-metrics2.properties
//	value*.go       numbers, durations, addresses and other values, as the getters of Hadoop's Configuration read them
package conffile
