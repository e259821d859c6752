import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.security.PrivilegedExceptionAction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.crypto.key.KeyProvider;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.protocol.HdfsConstants.DatanodeReportType;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.ipc.Server;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.metrics2.lib.MutableCounterLong;
import org.apache.hadoop.net.StandardSocketFactory;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.service.Service;
import org.apache.hadoop.util.Tool;
import org.apache.hadoop.util.ToolRunner;

/**
 * Small clusters, one after the other, and Hadoop's client, all in one JVM. CONF is a directory with site files.
 *
 * <p>One command per line of standard input, one answer per line of standard output:
 * serve CONF DATANODES ends the last cluster, starts a new one, and answers the ports of its RPC, HTTP and first DataNode |
 * route CONF starts a router | kms DIRECTORY starts a KMS | stop ends the DataNodes | restart CONF starts the first again |
 * zone CONF DIRECTORY BITS | tool CONF CLASS ARGUMENTS |
 * lock and unlock take and free the namespace's lock | refused answers how many calls the full queue has refused |
 * try CONF URL USER writes a file below URL and reads it, and answers "works" or the failure; USER is a name, or the keytab of hdfs.
 */
public class Targets {
  private static NameNode nameNode;
  private static final List<DataNode> dataNodes = new ArrayList<>();

  /** Hadoop keeps one RPC client, with the first configuration, for all factories that are equal. */
  public static class OwnSockets extends StandardSocketFactory {
    @Override
    public boolean equals(Object other) {
      return this == other;
    }
  }

  public static void main(String[] args) throws Exception {
    PrintStream answers = System.out;
    System.setOut(System.err);
    DefaultMetricsSystem.setMiniClusterMode(true);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; ) {
      try {
        answers.println("ok " + run(line.split(" ")).replace('\n', ' '));
      } catch (Throwable e) {
        e.printStackTrace();
        answers.println(e.toString().replace('\n', ' '));
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private static String run(String[] words) throws Exception {
    if (words[0].equals("stop")) {
      stopDataNodes();
      return "";
    }
    if (words[0].equals("lock")) {
      nameNode.getNamesystem().writeLock();
      return "";
    }
    if (words[0].equals("unlock")) {
      nameNode.getNamesystem().writeUnlock();
      return "";
    }
    if (words[0].equals("refused")) {
      Server server = (Server) field(nameNode.getRpcServer(), "clientRpcServer");
      return "" + ((MutableCounterLong) field(server.getRpcMetrics(), "rpcClientBackoff")).value();
    }
    if (words[0].equals("kms")) {
      return startKMS(words[1]);
    }
    Configuration conf = new HdfsConfiguration();
    conf.addResource(new Path(words[1], "hdfs-site.xml"));
    switch (words[0]) {
      case "serve":
        return serve(conf, Integer.parseInt(words[2]));
      case "restart":
        startDataNodes(conf, 1);
        return "";
      case "route":
        Service router = (Service) Class.forName("org.apache.hadoop.hdfs.server.federation.router.Router").getConstructor().newInstance();
        router.init(conf);
        router.start();
        return "" + ((java.net.InetSocketAddress) router.getClass().getMethod("getRpcServerAddress").invoke(router)).getPort();
      case "zone":
        KeyProvider keys = nameNode.getNamesystem().getProvider();
        keys.createKey("key", new KeyProvider.Options(conf).setBitLength(Integer.parseInt(words[3])));
        keys.flush();
        nameNode.getRpcServer().mkdirs(words[2], FsPermission.getDirDefault(), true);
        nameNode.getRpcServer().createEncryptionZone(words[2], "key");
        return "";
      case "tool":
        Class<?> kind = Class.forName(words[2]);
        Object tool = words[2].endsWith("ECAdmin") ? kind.getConstructor(Configuration.class).newInstance(conf) : kind.getConstructor().newInstance();
        if (ToolRunner.run(conf, (Tool) tool, Arrays.copyOfRange(words, 3, words.length)) != 0) {
          throw new IllegalStateException(words[2] + " has failed");
        }
        return "";
      default:
        UserGroupInformation user = words[3].startsWith("/")
            ? UserGroupInformation.loginUserFromKeytabAndReturnUGI("hdfs", words[3]) : UserGroupInformation.createRemoteUser(words[3]);
        return user.doAs((PrivilegedExceptionAction<String>) () -> writeAndRead(conf, new Path(words[2], "file")));
    }
  }

  private static String startKMS(String dir) throws Exception {
    System.setProperty("kms.config.dir", dir);
    System.setProperty("log4j.configuration", "log4j.properties");
    Configuration conf = new Configuration();
    conf.addResource(new Path(dir, "kms-site.xml"));
    Configuration ssl = new Configuration(false);
    ssl.addResource(new Path(dir, "ssl-server.xml"));
    Class<?> kind = Class.forName("org.apache.hadoop.crypto.key.kms.server.KMSWebServer");
    Constructor<?> make = kind.getDeclaredConstructor(Configuration.class, Configuration.class);
    make.setAccessible(true);
    kind.getMethod("start").invoke(make.newInstance(conf, ssl));
    return "";
  }

  private static void stopDataNodes() {
    dataNodes.forEach(DataNode::shutdown);
    dataNodes.clear();
  }

  private static String serve(Configuration conf, int count) throws Exception {
    stopDataNodes();
    if (nameNode != null) {
      nameNode.stop();
    }
    UserGroupInformation.setConfiguration(conf);
    NameNode.format(conf);
    nameNode = NameNode.createNameNode(new String[0], conf);
    startDataNodes(conf, count);
    return nameNode.getNameNodeAddress().getPort() + " " + nameNode.getHttpAddress().getPort() + " " + dataNodes.get(0).getXferPort();
  }

  private static void startDataNodes(Configuration conf, int count) throws Exception {
    int port = nameNode.getNameNodeAddress().getPort();
    for (int i = 0; i < count; i++) {
      Configuration own = new Configuration(conf);
      own.set("dfs.namenode.rpc-address", "localhost:" + port);
      own.set("dfs.datanode.data.dir", conf.get("hadoop.tmp.dir") + "/data" + i);
      dataNodes.add(DataNode.createDataNode(new String[0], own));
    }
    while (!dataNodes.stream().allMatch(DataNode::isDatanodeFullyStarted)
        || Arrays.stream(nameNode.getRpcServer().getDatanodeReport(DatanodeReportType.LIVE)).filter(n -> n.getRemaining() > 0).count() < count) {
      Thread.sleep(50);
    }
  }

  private static String writeAndRead(Configuration conf, Path file) {
    conf.set("hadoop.rpc.socket.factory.class.default", OwnSockets.class.getName());
    conf.set("dfs.client.context", file.toString()); // or it would use the connections and the KMS client of an earlier try
    byte[] written = new byte[200_000];
    byte[] read = new byte[written.length];
    new Random(1).nextBytes(written);
    try (FileSystem fs = FileSystem.newInstance(file.toUri(), conf)) {
      try (FSDataOutputStream out = fs.create(file)) {
        out.write(written);
      }
      try (FSDataInputStream in = fs.open(file)) {
        in.readFully(read);
      }
      return Arrays.equals(written, read) ? "works" : "other content";
    } catch (Exception e) {
      return e.toString();
    }
  }

  /** Reads a field that is not public, or whose class is not public in every release. */
  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
