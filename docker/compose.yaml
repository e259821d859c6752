# Three JournalNodes and, by profile, real Hadoop of one release around them: a NameNode pair with failover controllers,
# ZooKeeper and a DataNode. `make docker-prepare` builds the two images and fetches the jars, then
#   docker compose -f docker/compose.yaml --profile 3.4.2 up        (or 2.7.7, 3.5.0; also with docker-compose from 1.29)
# starts all. One release at a time: all use the JournalNodes and the same names on the network. No port is published
# and nothing leaves the network; from its host the containers are reached by their addresses.

x-hardened: &hardened
  pull_policy: never # the images are made here; nobody's registry answers for their names (1.29 does not know this key)
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-journalnode: &journalnode
  <<: *hardened
  image: "${JOURNALNODE_IMAGE:-gojn/journalnode}"
  # The image's check, more often, so that who waits for it need not wait long.
  healthcheck: {test: ["CMD", "/journalnode", "health", "--journals"], interval: 1s, timeout: 6s, start_period: 30s, retries: 3}

x-hadoop: &hadoop
  <<: *hardened
  image: "${JVM_IMAGE:-gojn/jvm}"
  tmpfs: /tmp
  # A JVM says 143 after SIGTERM, at once; ZooKeeper and Hadoop have nothing to do that takes long.
  stop_grace_period: 20s

x-environment: &environment
  # What Hadoop 2.7 needs on JDK 17; 3.x needs the first, the others do no harm.
  JDK_JAVA_OPTIONS: >-
    --add-opens=java.base/java.lang=ALL-UNNAMED
    --add-opens=java.base/java.nio=ALL-UNNAMED
    --add-opens=java.base/java.util=ALL-UNNAMED
    --add-opens=java.base/java.io=ALL-UNNAMED
    --add-opens=java.base/java.net=ALL-UNNAMED
    --add-opens=java.base/sun.nio.ch=ALL-UNNAMED
    --add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED
    --add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED
    -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true

x-mounts:
  - &conf {type: bind, source: ./conf, target: /etc/hadoop/conf, read_only: true}
  - &script {type: bind, source: ./hadoop.sh, target: /hadoop.sh, read_only: true}
  - &jars27 {type: bind, source: "${HADOOP_JARS:-../.cache/hadoop}/2.7.7", target: /opt/hadoop, read_only: true}
  - &jars34 {type: bind, source: "${HADOOP_JARS:-../.cache/hadoop}/3.4.2", target: /opt/hadoop, read_only: true}
  - &jars35 {type: bind, source: "${HADOOP_JARS:-../.cache/hadoop}/3.5.0", target: /opt/hadoop, read_only: true}

# What is alike in all releases. Each container has the name that docker/conf uses as its hostname and on the network.

x-zookeeper: &zookeeper
  <<: *hadoop
  hostname: zk
  networks: {default: {aliases: [zk]}}
  command: [/hadoop.sh, zookeeper]
  environment: {<<: *environment, HEAP: 64m}

x-namenode: &namenode
  <<: *hadoop
  command: [/hadoop.sh, namenode]
  environment: {<<: *environment, HEAP: 320m}
  depends_on:
    jn1: {condition: service_healthy}
    jn2: {condition: service_healthy}
    jn3: {condition: service_healthy}

x-nn1: &nn1 {<<: *namenode, hostname: nn1, networks: {default: {aliases: [nn1]}}}
x-nn2: &nn2 {<<: *namenode, hostname: nn2, networks: {default: {aliases: [nn2]}}}

# A failover controller shares its NameNode's addresses: it listens on them and looks for its NameNode there.
x-controller: &controller
  <<: *hadoop
  command: [/hadoop.sh, zkfc]
  environment: {<<: *environment, HEAP: 64m}

x-datanode: &datanode
  <<: *hadoop
  hostname: dn
  command: [/hadoop.sh, datanode]
  environment: {<<: *environment, HEAP: 256m}

services:
  jn1: {<<: *journalnode, hostname: jn1, volumes: [*conf, "jn1:/data"]}
  jn2: {<<: *journalnode, hostname: jn2, volumes: [*conf, "jn2:/data"]}
  jn3: {<<: *journalnode, hostname: jn3, volumes: [*conf, "jn3:/data"]}

  zk-2.7.7:
    <<: *zookeeper
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27, "zk-2.7.7:/data"]

  nn1-2.7.7:
    <<: *nn1
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27, "nn1-2.7.7:/data"]

  nn2-2.7.7:
    <<: *nn2
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27, "nn2-2.7.7:/data"]

  zkfc1-2.7.7:
    <<: *controller
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27]
    network_mode: "service:nn1-2.7.7"
    depends_on: [nn1-2.7.7, zk-2.7.7]

  zkfc2-2.7.7:
    <<: *controller
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27]
    network_mode: "service:nn2-2.7.7"
    depends_on: [nn2-2.7.7, zk-2.7.7]

  dn-2.7.7:
    <<: *datanode
    profiles: ["2.7.7"]
    volumes: [*conf, *script, *jars27, "dn-2.7.7:/data"]
    depends_on: [nn1-2.7.7, nn2-2.7.7]

  zk-3.4.2:
    <<: *zookeeper
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34, "zk-3.4.2:/data"]

  nn1-3.4.2:
    <<: *nn1
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34, "nn1-3.4.2:/data"]

  nn2-3.4.2:
    <<: *nn2
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34, "nn2-3.4.2:/data"]

  zkfc1-3.4.2:
    <<: *controller
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34]
    network_mode: "service:nn1-3.4.2"
    depends_on: [nn1-3.4.2, zk-3.4.2]

  zkfc2-3.4.2:
    <<: *controller
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34]
    network_mode: "service:nn2-3.4.2"
    depends_on: [nn2-3.4.2, zk-3.4.2]

  dn-3.4.2:
    <<: *datanode
    profiles: ["3.4.2"]
    volumes: [*conf, *script, *jars34, "dn-3.4.2:/data"]
    depends_on: [nn1-3.4.2, nn2-3.4.2]

  zk-3.5.0:
    <<: *zookeeper
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35, "zk-3.5.0:/data"]

  nn1-3.5.0:
    <<: *nn1
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35, "nn1-3.5.0:/data"]

  nn2-3.5.0:
    <<: *nn2
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35, "nn2-3.5.0:/data"]

  zkfc1-3.5.0:
    <<: *controller
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35]
    network_mode: "service:nn1-3.5.0"
    depends_on: [nn1-3.5.0, zk-3.5.0]

  zkfc2-3.5.0:
    <<: *controller
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35]
    network_mode: "service:nn2-3.5.0"
    depends_on: [nn2-3.5.0, zk-3.5.0]

  dn-3.5.0:
    <<: *datanode
    profiles: ["3.5.0"]
    volumes: [*conf, *script, *jars35, "dn-3.5.0:/data"]
    depends_on: [nn1-3.5.0, nn2-3.5.0]

# No release gets another's directories. The JournalNodes serve any: where they hold edits of another release,
# nn1 refuses to format, until `make docker-down` has removed them.
volumes:
  {jn1: {}, jn2: {}, jn3: {}, zk-2.7.7: {}, nn1-2.7.7: {}, nn2-2.7.7: {}, dn-2.7.7: {},
   zk-3.4.2: {}, nn1-3.4.2: {}, nn2-3.4.2: {}, dn-3.4.2: {},
   zk-3.5.0: {}, nn1-3.5.0: {}, nn2-3.5.0: {}, dn-3.5.0: {}}

networks:
  default: {internal: true}
