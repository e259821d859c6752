package org.apache.hadoop.hdfs.qjournal.client;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.server.namenode.EditLogInputStream;
import org.apache.hadoop.hdfs.server.namenode.EditLogOutputStream;
import org.apache.hadoop.hdfs.server.namenode.FSEditLogOp;
import org.apache.hadoop.hdfs.server.namenode.NNStorage;
import org.apache.hadoop.hdfs.server.namenode.NameNodeLayoutVersion;
import org.apache.hadoop.hdfs.server.namenode.Operations;
import org.apache.hadoop.hdfs.server.protocol.NamespaceInfo;

/** One process of a NameNode: what FSEditLog and EditLogTailer ask of Hadoop's QuorumJournalManager. */
final class Client {
  private static final int LAYOUT = NameNodeLayoutVersion.CURRENT_LAYOUT_VERSION;

  final Network network;
  final QuorumJournalManager manager;
  private final Configuration conf;
  private final NamespaceInfo namespace;
  private final int writer;
  private EditLogOutputStream out;
  private long segment;
  private long next;

  Client(Configuration conf, Request first, Network network) throws IOException {
    this.conf = conf;
    this.network = network;
    writer = first.writer;
    next = first.txid;
    namespace = new NamespaceInfo(first.namespace, "CID-judge", "BP-judge", first.ctime);
    manager = new QuorumJournalManager(conf, URI.create(conf.get("dfs.namenode.shared.edits.dir")), namespace, network);
  }

  void perform(Request r) throws IOException {
    switch (r.action) {
      case "activate" -> {
        recover();
        open();
      }
      case "upgrade" -> {
        recover();
        manager.doPreUpgrade();
        manager.doUpgrade(upgraded());
        open();
      }
      case "write" -> {
        List<FSEditLogOp> batch = new ArrayList<>();
        for (int i = 0; i < r.count; i++) {
          batch.add(Operations.edit(next + i, writer, r.size));
        }
        write(batch);
      }
      case "roll" -> {
        endSegment();
        beginSegment();
      }
      case "shutdown" -> endSegment();
      case "purge" -> manager.purgeLogsOlderThan(r.txid);
      case "tail" -> read(conf.getBoolean("dfs.ha.tail-edits.in-progress", false));
      case "recover" -> recover();
      case "discard" -> manager.discardSegments(r.txid);
      case "finalizeUpgrade" -> manager.doFinalize();
      case "canRollBack" -> Turn.report.state = manager.canRollBack(namespace, namespace, LAYOUT) ? "done" : "skipped";
      case "rollback" -> manager.doRollback();
      case "format" -> manager.format(namespace, true);
      case "formatEmpty" -> manager.format(namespace, false);
      default -> throw new Error("no such action: " + r.action);
    }
  }

  private void recover() throws IOException {
    manager.recoverUnfinalizedSegments();
    for (long from = 0; from != next; read(false)) {
      from = next;
    }
  }

  /** Unlike a NameNode, it does not go on if no majority lists its segments: that can lose edits on any JournalNodes. */
  private void read(boolean inProgress) throws IOException {
    List<EditLogInputStream> streams = new ArrayList<>();
    manager.selectInputStreams(streams, next, inProgress, true);
    try {
      for (EditLogInputStream stream : streams) {
        for (FSEditLogOp op = stream.readOp(); op != null; op = stream.readOp()) {
          if (op.getTransactionId() != next) {
            throw new IOException("read txid " + op.getTransactionId() + " in place of " + next);
          }
          Turn.report.read.add(new Report.Edit(next++, Operations.describe(op)));
        }
      }
    } catch (IOException | RuntimeException e) {
      Turn.report.unread = next;
      throw e;
    } finally {
      close(streams);
    }
  }

  /** Begins the first segment, with the check of FSEditLog.openForWrite. */
  private void open() throws IOException {
    List<EditLogInputStream> streams = new ArrayList<>();
    manager.selectInputStreams(streams, next, true, false);
    close(streams);
    if (!streams.isEmpty()) {
      throw new IOException("the nodes offer txid " + next + " or a later one, which the recovery has not finalized");
    }
    beginSegment();
  }

  private static void close(List<EditLogInputStream> streams) throws IOException {
    for (EditLogInputStream stream : streams) {
      stream.close();
    }
  }

  private void beginSegment() throws IOException {
    segment = next;
    out = manager.startLogSegment(segment, LAYOUT);
    write(List.of(Operations.begin(next)));
  }

  private void endSegment() throws IOException {
    write(List.of(Operations.end(next)));
    out.close();
    manager.finalizeLogSegment(segment, next - 1);
  }

  private void write(List<FSEditLogOp> batch) throws IOException {
    for (FSEditLogOp op : batch) {
      out.write(op);
    }
    out.setReadyToFlush();
    out.flush();
    for (FSEditLogOp op : batch) {
      Turn.report.acknowledged.add(new Report.Edit(next++, Operations.describe(op)));
    }
  }

  private NNStorage upgraded() throws IOException {
    NNStorage storage = new NNStorage(conf, List.of(), new ArrayList<>());
    storage.setStorageInfo(namespace);
    storage.cTime++;
    storage.layoutVersion = LAYOUT;
    return storage;
  }
}
