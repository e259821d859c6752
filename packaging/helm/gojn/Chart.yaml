apiVersion: v2
name: gojn
description: A quorum of HDFS JournalNodes that stays writable while its pods are replaced
type: application
version: 2.1.0
appVersion: 2.1.0
kubeVersion: ">=1.27.0-0" # required for unhealthyPodEvictionPolicy
keywords: [hadoop, hdfs, journalnode]
