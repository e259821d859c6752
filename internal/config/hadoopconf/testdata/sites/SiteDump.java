import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.qjournal.server.JournalNode;

/** Prints what Hadoop makes of the configuration directory on the class path; see README.md. */
public class SiteDump {
  public static void main(String[] args) throws Exception {
    PrintStream out = new PrintStream(System.out, true, "UTF-8");
    try {
      if (args[0].equals("keys")) {
        keys(out);
      } else {
        start(args[0].equals("start-simple"));
        out.println("started");
      }
    } catch (Exception e) {
      out.println("REFUSED " + e.getMessage().lines().findFirst().get());
    }
    System.exit(0);
  }

  static void keys(PrintStream out) {
    print(out, new HdfsConfiguration());
    for (String name : List.of("hadoop-policy.xml", "ssl-server.xml", "ssl-client.xml")) {
      Configuration c = new Configuration(false);
      c.addResource(name);
      print(out, c);
    }
  }

  static void print(PrintStream out, Configuration c) {
    TreeSet<String> keys = new TreeSet<>();
    c.forEach(e -> keys.add(e.getKey()));
    for (String key : keys) {
      String[] sources = c.getPropertySources(key);
      String source = sources == null ? "" : sources[sources.length - 1];
      if (source.endsWith(".xml") && !source.endsWith("-default.xml")) {
        String value = c.get(key).replace("\\", "\\\\").replace("\n", "\\n").replace("\t", "\\t");
        out.println(key + "\t" + value + "\t" + c.getFinalParameters().contains(key) + "\t" + source);
      }
    }
  }

  static void start(boolean simple) throws IOException {
    Configuration c = new HdfsConfiguration();
    c.set("dfs.journalnode.edits.dir", Files.createTempDirectory("journal").toString());
    c.set("dfs.journalnode.rpc-address", "localhost:0");
    c.set("dfs.journalnode.http-address", "localhost:0");
    if (simple) {
      c.set("hadoop.security.authentication", "simple");
    }
    org.apache.hadoop.security.UserGroupInformation.setConfiguration(c);
    JournalNode node = new JournalNode();
    node.setConf(c);
    node.start();
  }
}
