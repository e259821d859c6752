# The manual is docs/kubernetes.md.

# Required: no image is published. Build one with `make docker-image` and push it to your registry.
image:
  repository: ""
  tag: ""
  digest: "" # sha256:..., beside the tag or in its place
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The nameservices. Each has a journal of its name.
nameservices: [ns1]
# The release of the NameNodes: as in "2.10.2" or "3.3" (gojn.compat.release).
hadoopRelease: "3.4"

# 3, 5, 7 or 9. To change it later, read "Add nodes" in the manual, and set growFrom to the present number.
replicas: 3
growFrom: 0

# The nodes are NAME-0.NAMESPACE.svc.CLUSTERDOMAIN and so on. NAME is that of the release, with -gojn unless it has that.
fullnameOverride: ""
clusterDomain: cluster.local

# How long a deleted pod waits until the NameNodes can spare it. Then it stops in any case.
maxWaitSeconds: 1800

# Who replaces the pods after a change: RollingUpdate, Kubernetes; OnDelete, you, as the manual shows.
# "": RollingUpdate before Kubernetes 1.37. From then on it may stop a majority of the pods at once.
updateStrategy: ""

# The volume of each node. Kubernetes refuses later changes here: enlarge the claims themselves.
persistence:
  size: 20Gi
  storageClass: "" # "": the cluster's default; "-": none, for volumes made by hand
  accessMode: ReadWriteOnce # ReadWriteOncePod: see "Install" in the manual

kerberos:
  enabled: false
  realm: ""
  # A Secret with the keys "keytab" and "krb5.conf".
  secretName: ""
  # The one principal of all nodes; "": jn/NAME.NAMESPACE.svc.CLUSTERDOMAIN@REALM.
  principal: ""
  # The NameNodes' dfs.namenode.kerberos.principal. No other may write.
  nameNodePrincipal: ""
  # hadoop.rpc.protection, as on the NameNodes.
  protection: privacy

tls:
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt. It is mounted at /etc/hadoop/tls.
  secretName: ""

# More keys of core-site.xml, hdfs-site.xml, hadoop-policy.xml, ssl-server.xml and ssl-client.xml. They replace the
# chart's. Write a password as ${env.NAME}, and take NAME from a Secret in extraEnv.
coreSite: {}
hdfsSite: {}
hadoopPolicy: {}
sslServer: {}
sslClient: {}

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {} # by which your Prometheus selects it
  interval: 15s
  cluster: "" # the label that the alerts group by; "": NAMESPACE/NAME

antiAffinity:
  required: true # false: nodes may share a machine if there are too few
  topologyKey: kubernetes.io/hostname
nodeAffinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""

# No limit on CPU: each edit of a NameNode would wait for a throttled node.
resources:
  requests:
    cpu: 100m
    memory: 256Mi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 8485
  runAsGroup: 8485
  fsGroup: 8485
  fsGroupChangePolicy: OnRootMismatch # otherwise each start opens all edits to the group
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

serviceAccountName: ""
podLabels: {}
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
