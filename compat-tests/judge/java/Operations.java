package org.apache.hadoop.hdfs.server.namenode;

/** Makes and describes operations of the edit log, whose classes only this package sees. */
public final class Operations {
  private Operations() {}

  private static FSEditLogOp make(FSEditLogOpCodes code, long txid) {
    FSEditLogOp.OpInstanceCache cache = new FSEditLogOp.OpInstanceCache();
    cache.disableCache();
    FSEditLogOp op = cache.get(code);
    op.reset();
    op.setTransactionId(txid);
    return op;
  }

  public static FSEditLogOp begin(long txid) {
    return make(FSEditLogOpCodes.OP_START_LOG_SEGMENT, txid);
  }

  public static FSEditLogOp end(long txid) {
    return make(FSEditLogOpCodes.OP_END_LOG_SEGMENT, txid);
  }

  /** An operation that names its writer, with a path of size bytes. */
  public static FSEditLogOp edit(long txid, int writer, int size) {
    String path = "/" + String.valueOf((char) ('a' + txid % 26)).repeat(size - 1);
    return ((FSEditLogOp.DeleteOp) make(FSEditLogOpCodes.OP_DELETE, txid)).setPath(path).setTimestamp(writer);
  }

  public static String describe(FSEditLogOp op) {
    if (op instanceof FSEditLogOp.DeleteOp edit) {
      return String.format("edit %08x of the writer from step %d", edit.path.hashCode(), edit.timestamp);
    }
    return op.opCode.name();
  }
}
