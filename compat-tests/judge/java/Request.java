package org.apache.hadoop.hdfs.qjournal.client;

import java.util.List;
import java.util.Map;
import org.apache.hadoop.hdfs.server.namenode.Edit;

/** One line of the driver's input. driver_test.go explains the fields. */
final class Request {
  public String action;
  public int nameNode;
  public int node;
  public Map<String, String> conf;
  public int namespace;
  public long ctime;
  public long txid;
  public int count;
  public int size;
  public int writer;
  public List<Edit> edits = List.of();
  public List<String> addresses;
  public List<Integer> order;
  public List<Integer> far = List.of();
  public List<Integer> slow = List.of();
  public int pace;
  public boolean patient;
  public boolean starts;
  public List<Mishap> mishaps = List.of();

  static final class Mishap {
    public int node;
    public String call;
    public boolean arrives;
    public boolean held;
    public boolean kill;
    public boolean onward;
  }
}
