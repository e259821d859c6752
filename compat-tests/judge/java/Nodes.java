package org.apache.hadoop.hdfs.qjournal.client;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.qjournal.server.Journal;
import org.apache.hadoop.hdfs.qjournal.server.JournalNode;

/** Java's JournalNodes, which run in this JVM: one of their own for each start would take most of the time. */
final class Nodes {
  private final Map<String, JournalNode> running = new HashMap<>();

  void start(String address, Configuration conf) throws IOException {
    JournalNode node = new JournalNode();
    node.setConf(conf);
    node.start();
    running.put(address, node);
  }

  /** Leaves the files as a signal does: JournalNode.stop alone would cut the padding off an open segment. */
  void kill(String address) throws Exception {
    JournalNode node = running.remove(address);
    Field journals = JournalNode.class.getDeclaredField("journalsById");
    Method abort = Journal.class.getDeclaredMethod("abortCurSegment");
    journals.setAccessible(true);
    abort.setAccessible(true);
    for (Object journal : ((Map<?, ?>) journals.get(node)).values()) {
      abort.invoke(journal);
    }
    node.stopAndJoin(0);
  }
}
