# The objects of Stackable's hdfs-operator, reduced to the fields that affect a JournalNode.
apiVersion: v1
kind: Service
metadata: {name: jn}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: jn}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data:
  hdfs-site.xml: |
    <configuration>
      <property><name>dfs.nameservices</name><value>ns1</value></property>
      <property><name>dfs.journalnode.edits.dir</name><value>/stackable/data/journalnode</value></property>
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
      terminationGracePeriodSeconds: 900
      securityContext: {fsGroup: 1000}
      containers:
        - name: journalnode
          image: java:1
          command: [/bin/bash, -c]
          args: [a script that copies the site files and starts Java]
          env: [{name: HADOOP_CONF_DIR, value: /stackable/config/journalnode}]
          ports: [{name: rpc, containerPort: 8485}, {name: http, containerPort: 8480}]
          livenessProbe: {tcpSocket: {port: http}}
          readinessProbe: {tcpSocket: {port: rpc}}
          volumeMounts:
            - {name: data, mountPath: /stackable/data}
            - {name: conf, mountPath: /stackable/mount/config/journalnode}
