# The objects of the kubernetes-HDFS chart, reduced to the fields that affect a JournalNode.
apiVersion: v1
kind: Service
metadata: {name: jn}
spec: {clusterIP: None, publishNotReadyAddresses: false, selector: {app: jn}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data:
  hdfs-site.xml: |
    <configuration>
      <property><name>dfs.nameservices</name><value>ns1</value></property>
      <property><name>dfs.journalnode.edits.dir</name><value>/hadoop/dfs/journal</value></property>
      <property>
        <name>dfs.namenode.shared.edits.dir</name>
        <value>qjournal://jn-0.jn.hdfs.svc.cluster.local:8485;jn-1.jn.hdfs.svc.cluster.local:8485;jn-2.jn.hdfs.svc.cluster.local:8485/ns1</value>
      </property>
    </configuration>
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: jn}
spec:
  replicas: 0 # until the test has applied the manual's settings
  selector: {matchLabels: {app: jn}}
  serviceName: jn
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  template:
    metadata: {labels: {app: jn}}
    spec:
      volumes: [{name: conf, configMap: {name: conf}}]
      containers:
        - name: hdfs-journalnode
          image: java:1
          command: [/entrypoint.sh]
          volumeMounts:
            - {name: data, mountPath: /hadoop/dfs/journal, subPath: journal}
            - {name: conf, mountPath: /etc/hadoop-custom-conf}
