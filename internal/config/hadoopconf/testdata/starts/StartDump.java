import java.io.*;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.qjournal.server.JournalNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.security.UserGroupInformation;

/** Tells for each line of the input, a key and after a tab its value, whether a JournalNode starts with it; see README.md. */
public class StartDump {
  public static void main(String[] args) throws Exception {
    DefaultMetricsSystem.setMiniClusterMode(true);
    File dir = Files.createTempDirectory("journal").toFile();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    PrintStream out = new PrintStream(System.out, true, "UTF-8");
    for (String line; (line = in.readLine()) != null;) {
      String[] f = line.split("\t", -1);
      Configuration c = new HdfsConfiguration();
      c.set("dfs.journalnode.edits.dir", dir.getPath());
      for (String protocol : new String[] {"rpc", "http", "https"}) {
        c.set("dfs.journalnode." + protocol + "-address", "127.0.0.1:0");
      }
      c.set("dfs.ha.tail-edits.in-progress", "true");
      c.set(f[0], f[1]);
      String result = "started";
      JournalNode node = new JournalNode();
      try {
        UserGroupInformation.setConfiguration(c);
        node.setConf(c);
        node.start();
      } catch (Exception e) {
        result = "refused";
      }
      try {
        node.stop(0);
      } catch (Exception e) {
        // It never started.
      }
      out.println(f[0] + "\t" + f[1] + "\t" + result);
    }
    System.exit(0);
  }
}
