package org.apache.hadoop.hdfs.server.namenode;

import java.io.File;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.protocol.CacheDirectiveInfo;
import org.apache.hadoop.hdfs.protocol.CachePoolInfo;
import org.apache.hadoop.security.token.Token;

/** Reads the name of a directory and writes segments with every opcode into it: layout-63, layout-67 and so on. */
public class RecordEdits {
  public static void main(String[] args) {
    PrintStream answers = System.out;
    System.setOut(System.err); // 2.7 prints while it formats
    try {
      record(new File(new Scanner(System.in).nextLine()));
      answers.println("ok");
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  static void record(File dir) throws Exception {
    System.setProperty("test.build.data", dir + "/data");
    OfflineEditsViewerHelper helper = new OfflineEditsViewerHelper();
    helper.startCluster(dir + "/dfs");
    Field field = OfflineEditsViewerHelper.class.getDeclaredField("cluster");
    field.setAccessible(true);
    MiniDFSCluster cluster = (MiniDFSCluster) field.get(helper);
    int current = NameNodeLayoutVersion.CURRENT_LAYOUT_VERSION;
    unusual(cluster.getFileSystem());
    if (current < -63) {
      policyWithOptions(cluster.getFileSystem());
    }
    File segment = new File(helper.generateEdits());
    Files.copy(segment.toPath(), new File(dir, "layout" + current).toPath());

    // Hadoop 3 can write the earlier layouts, for rolling upgrades. That of Hadoop 2 has its own name, since not every oev can read it back.
    for (int layout = -63; layout > current; layout--) {
      File copy = new File(dir, layout == -63 ? "upgrade-63" : "layout" + layout);
      try (EditLogFileInputStream in = new EditLogFileInputStream(segment);
          EditLogFileOutputStream out = new EditLogFileOutputStream(new Configuration(), copy, 1 << 20)) {
        out.create(layout);
        for (FSEditLogOp op; (op = in.readOp()) != null; ) {
          out.write(op);
        }
        out.setReadyToFlush();
        out.flush();
      }
    }
  }

  /** What Hadoop's helper leaves out: odd names, tokens, optional fields. */
  static void unusual(DistributedFileSystem fs) throws Exception {
    String odd = "a b&<>\"'\\]]>\t\n\r\u0001\u007f\u0085\u00e4\u2028\u65e5\ufffe\ud83d\ude00";
    Path dir = new Path("/" + odd);
    fs.mkdirs(dir);
    fs.setPermission(dir, new FsPermission((short) 01777));
    fs.setOwner(dir, null, odd);
    fs.modifyAclEntries(dir, AclEntry.parseAclSpec("default:user:ann:r-x,default:group:ops:-w-,user:bob:--x", true));
    fs.mkdirs(new Path(dir, "inherits"));
    fs.create(new Path(dir, "file")).close();
    fs.setXAttr(dir, "user." + odd, new byte[] {0, -1});
    fs.setXAttr(dir, "trusted.empty", new byte[0]);
    fs.rename(new Path(dir, "file"), new Path("/renamed"), Rename.OVERWRITE);
    fs.delete(dir, true);

    Token<?> token = fs.getDelegationToken(System.getProperty("user.name"));
    token.renew(fs.getConf());
    token.cancel(fs.getConf());

    fs.addCachePool(new CachePoolInfo("all").setOwnerName("ann").setGroupName("ops").setLimit(7L).setMaxRelativeExpiryMs(99999L));
    fs.addCacheDirective(new CacheDirectiveInfo.Builder().setPool("all").setPath(new Path("/a b")).build());
  }

  /** By reflection, because 2.7 lacks the classes. */
  static void policyWithOptions(DistributedFileSystem fs) throws Exception {
    Map<String, String> options = new HashMap<>();
    for (String key : "one two three four five".split(" ")) {
      options.put(key, key.toUpperCase());
    }
    Class<?> schema = Class.forName("org.apache.hadoop.io.erasurecode.ECSchema");
    Class<?> policy = Class.forName("org.apache.hadoop.hdfs.protocol.ErasureCodingPolicy");
    Object[] policies = (Object[]) java.lang.reflect.Array.newInstance(policy, 1);
    policies[0] = policy.getConstructor(schema, int.class).newInstance(
        schema.getConstructor(String.class, int.class, int.class, Map.class).newInstance("rs", 4, 3, options), 2048);
    fs.getClass().getMethod("addErasureCodingPolicies", policies.getClass()).invoke(fs, (Object) policies);
  }
}
