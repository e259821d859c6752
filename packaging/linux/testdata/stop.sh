#!/bin/sh
systemctl disable --now hadoop-hdfs-journalnode
