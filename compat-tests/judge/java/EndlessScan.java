package org.apache.hadoop.hdfs.qjournal.client;

import org.apache.log4j.AppenderSkeleton;
import org.apache.log4j.Level;
import org.apache.log4j.LogManager;
import org.apache.log4j.Logger;
import org.apache.log4j.spi.LoggingEvent;

/**
 * Some damage makes Java's node of 2.x scan a segment forever (FSEditLogLoader.scanEditLog). It logs its position in each
 * round, so this fails the call when that stays the same. The node would otherwise hold a processor until the driver ends.
 */
final class EndlessScan extends AppenderSkeleton {
  private static final int ROUNDS = 100;

  private String last;
  private int repeated;

  static void watch() {
    Logger log = LogManager.getLogger("org.apache.hadoop.hdfs.server.namenode.FSImage");
    log.setLevel(Level.WARN);
    log.setAdditivity(false);
    log.addAppender(new EndlessScan());
  }

  @Override
  protected void append(LoggingEvent event) {
    String message = event.getRenderedMessage();
    if (!message.startsWith("After resync")) {
      return;
    }
    repeated = message.equals(last) ? repeated + 1 : 0;
    last = message;
    if (repeated == ROUNDS) {
      last = null;
      throw new IllegalStateException("Java's node would scan this segment forever");
    }
  }

  @Override
  public void close() {}

  @Override
  public boolean requiresLayout() {
    return false;
  }
}
