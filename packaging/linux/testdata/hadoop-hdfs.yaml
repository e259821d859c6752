# Stands in for Bigtop's hadoop-hdfs. To rpm, whose database is empty on Debian, also for the package of useradd.
name: hadoop-hdfs
arch: all
version: 3.3.6
maintainer: The gojn authors
overrides:
  rpm:
    provides: [/usr/sbin/useradd]
