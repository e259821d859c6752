package org.apache.hadoop.hdfs.qjournal.client;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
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
    boolean answered;
    Object answer;
    Throwable failure;
  }

  private final List<Channel> channels = new ArrayList<>();
  private final List<Deque<Call>> queues = new ArrayList<>();
  private final Runnable awaitResume;
  private List<Call> round = new ArrayList<>();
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

  @Override
  public AsyncLogger createLogger(
      Configuration conf, NamespaceInfo namespace, String journal, String nameService, InetSocketAddress address) {
    int node = channels.size();
    int rank = step.order.indexOf(node);
    Channel channel = new Channel(conf, namespace, journal, nameService, address);
    channels.add(channel);
    queues.add(new ArrayDeque<>());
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
    round.add(call);
    if (round.size() == channels.size()) {
      List<Call> calls = round;
      round = new ArrayList<>();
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
      if (m.node == node && (m.call.equals("first") || m.call.equals(name))) {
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
  private void hear(List<Call> calls) {
    Report.Call any = calls.get(0).note;
    int needed = any.method.equals("purgeLogs") ? 0 : NEED_ALL.contains(any.method) ? calls.size() : calls.size() / 2 + 1;
    int good = 0;
    int bad = 0;
    while (true) {
      for (int node : step.order) {
        Call call = calls.get(node);
        if (!call.answered || call.heard.isDone() || good >= needed && !step.patient) {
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
      awaitResume.run();
    }
  }

  /** Makes all calls that are not held, or behind one that is. */
  private void deliver() {
    for (int node : step.order) {
      for (Deque<Call> queue = queues.get(node); !queue.isEmpty(); queue.remove().answered = true) {
        Call call = queue.peek();
        if (!call.sent && (call.arrives || !call.held)) {
          send(call);
        }
        if (call.held) {
          break;
        }
      }
    }
  }

  private void send(Call call) {
    call.sent = true;
    try {
      call.answer = channels.get(call.note.node).send(call.method, call.args, call.note, call.arrives).get();
    } catch (ExecutionException e) {
      call.failure = e.getCause();
      call.note.error = call.failure.toString().split("\n\tat ")[0];
    } catch (ReflectiveOperationException | InterruptedException e) {
      throw new Error(e);
    }
    Turn.report.calls.add(call.note);
    if (call.kill) {
      Turn.report.node = call.note.node;
      Turn.current().pause("kill");
    }
  }

  /** Lets the first call to each node go on, and those behind it. */
  void resume() {
    for (Deque<Call> queue : queues) {
      Call call = queue.peek();
      if (call != null) {
        call.held = false;
        call.arrives = !call.note.lost;
      }
    }
    deliver();
  }

  /** Lets all calls and answers fail that are held, or behind one that is. */
  void loseHeld() {
    for (Deque<Call> queue : queues) {
      for (Call call : queue) {
        call.arrives = false;
        call.note.lost = true;
        call.failure = new IOException("lost while it was held");
      }
    }
  }

  /** Forgets the calls that a process which ends has not sent yet. */
  void dropUnsent() {
    for (Deque<Call> queue : queues) {
      while (queue.size() > 1) {
        queue.removeLast();
      }
    }
  }

  boolean idle() {
    return queues.stream().allMatch(Deque::isEmpty);
  }
}
