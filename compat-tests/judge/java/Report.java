package org.apache.hadoop.hdfs.qjournal.client;

import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.hdfs.server.namenode.Edit;

/** One line of the driver's output. driver_test.go explains the fields. */
final class Report {
  public String state = "done";
  public String error;
  public int node;
  public int round;
  public int blind;
  public long unread;
  public boolean fatal;
  public final List<Call> calls = new ArrayList<>();
  public final List<Edit> read = new ArrayList<>();
  public final List<Edit> acknowledged = new ArrayList<>();

  static final class Call {
    public int round;
    public int node;
    public String method;
    public long epoch;
    public long segment;
    public boolean arrived;
    public boolean served;
    public boolean lost;
    public boolean silent;
    public boolean late;
    public String error;
  }
}
