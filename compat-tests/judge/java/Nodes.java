package org.apache.hadoop.hdfs.qjournal.client;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.qjournal.server.Journal;
import org.apache.hadoop.hdfs.qjournal.server.JournalNode;

/** Java's JournalNodes, which run in this JVM: one of their own for each start would take most of the time. */
final class Nodes {
  private final Map<Integer, JournalNode> running = new HashMap<>();

  void start(int number, Configuration conf) throws IOException {
    JournalNode node = new JournalNode();
    node.setConf(conf);
    node.start();
    running.put(number, node);
  }

  /** Leaves the files as a signal does: JournalNode.stop alone would cut the padding off an open segment. */
  void kill(int number) throws Exception {
    JournalNode node = running.remove(number);
    Field journals = JournalNode.class.getDeclaredField("journalsById");
    Method abort = Journal.class.getDeclaredMethod("abortCurSegment");
    journals.setAccessible(true);
    abort.setAccessible(true);
    for (Object journal : ((Map<?, ?>) journals.get(node)).values()) {
      abort.invoke(journal);
    }
    node.stopAndJoin(0);
    // A journal that could not be opened keeps its lock as long as the JVM lives.
    for (File journal : new File(node.getConf().get("dfs.journalnode.edits.dir")).listFiles()) {
      Files.deleteIfExists(journal.toPath().resolve("in_use.lock"));
    }
  }
}
