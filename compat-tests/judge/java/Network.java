package org.apache.hadoop.hdfs.qjournal.client;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocolProtos.SegmentStateProto;
import org.apache.hadoop.hdfs.server.protocol.NamespaceInfo;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.ListenableFuture;
import org.apache.hadoop.thirdparty.com.google.common.util.concurrent.SettableFuture;

/**
 * Carries the calls of one QuorumJournalManager. That hands a call to each node before it waits: a round. The calls of a round are
 * made one after the other when the last one is handed in, so the step alone decides which answers the manager hears.
 */
final class Network implements AsyncLogger.Factory {
  private static final Map<String, String> ON_THE_WIRE = Map.of("sendEdits", "journal", "purgeLogsOlderThan", "purgeLogs");
  private static final Set<String> NEED_ALL =
      Set.of("format", "doPreUpgrade", "doUpgrade", "doFinalize", "canRollBack", "doRollback", "discardSegments");
  /** Hadoop's channel sends these beside the others, which wait for each other. */
  private static final Set<String> READS = Set.of("getEditLogManifest", "getJournaledEdits");
  private static int rounds;

  private static final class Call {
    final Report.Call note = new Report.Call();
    final SettableFuture<Object> heard = SettableFuture.create();
    Method method;
    Object[] args;
    boolean arrives = true;
    boolean held;
    boolean kill;
    boolean sent;
    /** It has not come back from a node whose disk hangs. */
    boolean stuck;
    boolean answered;
    Object answer;
    Throwable failure;
  }

  private final Map<Integer, Channel> channels = new HashMap<>();
  private final Map<Integer, Deque<Call>> queues = new HashMap<>();
  private final Runnable awaitResume;
  private Map<Integer, Call> round = new HashMap<>();
  private Request step;
  private List<Request.Mishap> mishaps;
  private final Set<Integer> unreachable = new HashSet<>();

  Network(Request step, Runnable awaitResume) {
    this.awaitResume = awaitResume;
    follow(step);
  }

  /** Makes the order and the mishaps of a step count from now on. */
  void follow(Request step) {
    this.step = step;
    mishaps = new ArrayList<>(step.mishaps);
    unreachable.clear();
  }

  /** The factory's method from 3.0 on. */
  public AsyncLogger createLogger(
      Configuration conf, NamespaceInfo namespace, String journal, String nameService, InetSocketAddress address) {
    return createLogger(conf, namespace, journal, address);
  }

  public AsyncLogger createLogger(Configuration conf, NamespaceInfo namespace, String journal, InetSocketAddress address) {
    int node = step.addresses.indexOf(address.getAddress().getHostAddress() + ":" + address.getPort());
    int rank = step.order.indexOf(node);
    Channel channel = new Channel(conf, namespace, journal, address);
    channels.put(node, channel);
    queues.put(node, new ArrayDeque<>());
    return (AsyncLogger) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {AsyncLogger.class},
        (proxy, method, args) -> switch (method.getName()) {
          case "hashCode" -> rank; // the order of a hash map decides between equal copies
          case "equals" -> proxy == args[0];
          default -> method.getReturnType() == ListenableFuture.class ? handIn(node, method, args) : method.invoke(channel, args);
        });
  }

  private ListenableFuture<Object> handIn(int node, Method method, Object[] args) {
    Call call = new Call();
    call.method = method;
    call.args = args;
    call.note.node = node;
    call.note.round = round.isEmpty() ? ++rounds : rounds;
    call.note.method = ON_THE_WIRE.getOrDefault(method.getName(), method.getName());
    switch (call.note.method) {
      case "newEpoch" -> call.note.epoch = (Long) args[0];
      case "acceptRecovery" -> call.note.segment = ((SegmentStateProto) args[0]).getStartTxId();
      case "journal", "prepareRecovery", "startLogSegment", "finalizeLogSegment" -> call.note.segment = (Long) args[0];
      default -> { }
    }
    decideFate(call);
    queues.get(node).add(call);
    round.put(node, call);
    if (round.size() == channels.size()) {
      Map<Integer, Call> calls = round;
      round = new HashMap<>();
      deliver();
      hear(calls);
    }
    return call.heard;
  }

  private void decideFate(Call call) {
    int node = call.note.node;
    if (unreachable.contains(node)) {
      call.arrives = false;
      call.note.lost = true;
      return;
    }
    String name = call.note.method.equals("journal") && call.args[0].equals(call.args[1]) ? "begin" : call.note.method;
    for (Request.Mishap m : mishaps) {
      if (m.node == node && (m.call.equals("first") || m.call.equals(name) || m.call.equals("reads") && READS.contains(name))) {
        call.arrives = m.arrives;
        call.held = m.held;
        call.kill = m.kill;
        call.note.lost = !m.held;
        if (m.onward) {
          unreachable.add(node);
        }
        break;
      }
    }
    mishaps.removeIf(m -> m.node == node && (m.call.equals("first") || m.call.equals(name)));
  }

  /** Gives the manager the answers of a round in the step's order, until it would stop waiting. */
  private void hear(Map<Integer, Call> calls) {
    Report.Call any = calls.get(step.order.get(0)).note;
    int needed = any.method.equals("purgeLogs") ? 0 : NEED_ALL.contains(any.method) ? calls.size() : calls.size() / 2 + 1;
    int good = 0;
    int bad = 0;
    while (true) {
      List<Call> silent = calls.values().stream().filter(call -> !call.answered && !heldBack(call)).toList();
      silent.forEach(Network::reportSilence);
      for (int node : step.order) {
        Call call = calls.get(node);
        if (!call.answered || call.heard.isDone() || good >= needed && (!step.patient || step.far.contains(node))) {
          continue;
        }
        if (call.failure == null) {
          call.heard.set(call.answer);
          good++;
        } else {
          call.heard.setException(call.failure);
          bad++;
        }
      }
      Turn.report.round = good >= needed ? 0 : any.round;
      if (good >= needed || good + bad == calls.size() || bad > 0 && needed == calls.size()) {
        return;
      }
      if (good + bad + silent.size() == calls.size()) {
        silent.forEach(call -> call.heard.setException(new IOException("timed out")));
        return;
      }
      awaitResume.run();
    }
  }

  private boolean heldBack(Call call) {
    return queues.get(call.note.node).stream().anyMatch(queued -> queued.held);
  }

  /** The call's own note follows when it comes back. */
  private static void reportSilence(Call call) {
    Report.Call note = new Report.Call();
    note.round = call.note.round;
    note.node = call.note.node;
    note.method = call.note.method;
    note.silent = true;
    Turn.report.calls.add(note);
  }

  /** Makes all calls that are not held or behind one that is, nor wait for one that is stuck. */
  void deliver() {
    for (int node : step.order) {
      boolean blocked = false;
      for (Iterator<Call> queue = queues.get(node).iterator(); queue.hasNext();) {
        Call call = queue.next();
        boolean reads = READS.contains(call.note.method);
        if (blocked && !reads) {
          continue;
        }
        if (!call.sent && (call.arrives || !call.held)) {
          send(call);
        }
        if (call.stuck && !Hangs.at(node)) {
          call.stuck = false;
          Turn.report.calls.add(call.note);
        }
        if (call.held) {
          break;
        }
        if (call.stuck) {
          blocked |= !reads;
        } else {
          call.answered = true;
          queue.remove();
        }
      }
    }
  }

  private void send(Call call) {
    call.sent = true;
    try {
      call.stuck = !Hangs.call(call.note.node, () -> transmit(call));
    } catch (InterruptedException e) {
      throw new Error(e);
    }
    if (!call.stuck) {
      Turn.report.calls.add(call.note);
    }
    if (call.kill) {
      Turn.report.node = call.note.node;
      Turn.current().pause("kill");
    }
  }

  private void transmit(Call call) {
    Deadlines deadlines = Deadlines.current;
    long began = System.nanoTime();
    try {
      call.answer = channels.get(call.note.node).send(call.method, call.args, call.note, call.arrives).get();
      deadlines.check(call.note, System.nanoTime() - began);
    } catch (TimeoutException e) {
      call.failure = e;
      call.note.error = e.getMessage();
      call.note.late = true;
    } catch (ExecutionException e) {
      call.failure = e.getCause();
      call.note.error = call.failure.toString().split("\n\tat ")[0];
    } catch (ReflectiveOperationException | InterruptedException e) {
      throw new Error(e);
    }
  }

  /** Lets the first held call to each node go on, and those behind it. */
  void resume() {
    for (Deque<Call> queue : queues.values()) {
      queue.stream().filter(call -> call.held).findFirst().ifPresent(call -> {
        call.held = false;
        call.arrives = !call.note.lost;
      });
    }
    deliver();
  }

  /** Lets all calls and answers fail that are held, or behind one that is. */
  void loseHeld() {
    for (Deque<Call> queue : queues.values()) {
      for (Call call : queue) {
        call.arrives = false;
        call.note.lost = true;
        call.failure = new IOException("lost while it was held");
      }
    }
  }

  /** Forgets the calls that a process which ends has not sent yet. */
  void dropUnsent() {
    for (Deque<Call> queue : queues.values()) {
      Call first = queue.peek();
      queue.removeIf(call -> call != first && !call.sent);
    }
  }

  boolean idle() {
    return queues.values().stream().allMatch(Deque::isEmpty);
  }
}
