package gojn.suites;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.hadoop.util.VersionInfo;

/** An operating system process that runs a JournalNode. It is killed when this JVM exits for any reason. */
final class NodeProcess {
  private static final long START_LIMIT = TimeUnit.SECONDS.toNanos(120);
  private static final long POLL_MILLIS = 20;
  private static final long TERM_SECONDS = 10;
  private static final int ENDED_BY_TERM = 128 + 15; // for gojn as for a JVM; ControlNode may see EOF first and exit with 0
  private static final AtomicInteger COUNT = new AtomicInteger();
  private static final Set<Process> ALIVE = ConcurrentHashMap.newKeySet();

  /**
   * Starts processes from a thread that lives as long as the JVM, because the kernel kills a process when the thread
   * that started it exits (prctl(2), PR_SET_PDEATHSIG).
   */
  private static final ExecutorService PARENT = Executors.newSingleThreadExecutor(task -> {
    Thread thread = new Thread(task, "gojn parent of processes");
    thread.setDaemon(true);
    return thread;
  });

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> ALIVE.forEach(Process::destroyForcibly)));
  }

  private final Process process;
  private final File log;
  private final BufferedReader out; // ControlNode's responses

  private NodeProcess(Process process, File log) {
    this.process = process;
    this.log = log;
    this.out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
  }

  static NodeProcess start(NodeConf conf) throws IOException {
    File dir = new File(Settings.dir(), "node-" + COUNT.incrementAndGet());
    File confDir = new File(dir, "conf");
    conf.write(confDir);
    List<String> argv = new ArrayList<>(Arrays.asList("setpriv", "--pdeathsig", "KILL", "--"));
    argv.addAll(Settings.control() ? control(confDir) : Arrays.asList(
        Settings.required("node"), "--config", confDir.getPath()));
    // Earlier test methods leave journals in the default directory. Unless it is given the release, gojn assumes that
    // they come from Hadoop 2, which ignores per-nameservice directories, and refuses to start.
    if (!Settings.control() && VersionInfo.getVersion().startsWith("3.")) {
      argv.addAll(Arrays.asList("-D", "gojn.compat.release=" + VersionInfo.getVersion()));
    }
    File log = new File(dir, "log");
    ProcessBuilder builder = new ProcessBuilder(argv).redirectError(ProcessBuilder.Redirect.appendTo(log));
    if (!Settings.control()) {
      builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log));
    }
    builder.environment().keySet().retainAll(Arrays.asList("PATH"));
    String kerberos = System.getProperty("java.security.krb5.conf"); // a test's KDC sets it in the test's JVM only
    if (kerberos != null && !Settings.control()) {
      builder.environment().put("KRB5_CONFIG", kerberos);
    }
    try {
      Process process = PARENT.submit(builder::start).get();
      ALIVE.add(process);
      return new NodeProcess(process, log);
    } catch (ExecutionException e) {
      throw new IOException("start " + argv, e.getCause());
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Returns the command line of ControlNode, with the configuration directory last on its class path. */
  private static List<String> control(File confDir) throws IOException {
    List<String> argv = Files.readAllLines(Paths.get(Settings.required("java.args")));
    int path = argv.indexOf("-cp") + 1;
    if (path == 0) {
      throw new IOException("gojn.suites.java.args has no -cp");
    }
    argv.set(path, argv.get(path) + File.pathSeparator + confDir);
    String kerberos = System.getProperty("java.security.krb5.conf"); // a test's KDC sets it in the test's JVM only
    if (kerberos != null) {
      argv.add("-Djava.security.krb5.conf=" + kerberos);
    }
    argv.add("gojn.suites.ControlNode");
    return argv;
  }

  interface Condition {
    boolean holds() throws IOException;
  }

  /** Waits until the node is serving. */
  void await(Condition serves) throws IOException {
    if (Settings.control()) {
      String line = out.readLine();
      if (!"started".equals(line)) {
        throw new IOException("the JournalNode did not start: " + (line == null ? complaint() : line));
      }
    }
    long end = System.nanoTime() + START_LIMIT;
    while (!holds(serves)) {
      if (System.nanoTime() > end) {
        throw new IOException("the JournalNode does not serve: " + complaint());
      }
      try {
        if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          throw new IOException("the JournalNode did not start: " + complaint());
        }
      } catch (InterruptedException e) {
        throw interrupted(e);
      }
    }
  }

  private static boolean holds(Condition serves) {
    try {
      return serves.holds();
    } catch (IOException e) {
      return false; // the files in /proc disappear before the exit is reported
    }
  }

  /** Returns the node's log without informational lines and gojn's warnings. */
  private String complaint() throws IOException {
    StringBuilder words = new StringBuilder();
    logged()
        .filter(line -> !line.contains(" level=INFO ") && !line.contains(" level=WARN ") && !line.contains(" INFO "))
        .forEach(line -> words.append(line).append('\n'));
    return words.toString().trim();
  }

  private Stream<String> logged() throws IOException {
    return Stream.of(new String(Files.readAllBytes(log.toPath()), StandardCharsets.UTF_8).split("\n"));
  }

  /** Sends a query to ControlNode and returns the name-value pairs in its response. */
  synchronized Map<String, Object> ask(String question) throws IOException {
    process.getOutputStream().write((question + "\n").getBytes(StandardCharsets.UTF_8));
    process.getOutputStream().flush();
    Map<String, Object> answer = new HashMap<>();
    for (String line = out.readLine(); !".".equals(line); line = out.readLine()) {
      if (line == null) {
        throw new IOException("the JournalNode ended: " + complaint());
      }
      int tab = line.indexOf('\t');
      answer.put(line.substring(0, tab), line.substring(tab + 1));
    }
    return answer;
  }

  /** Returns the directory of an open file of the process whose path has the given suffix, or null. */
  File holder(String end) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(Paths.get("/proc", Long.toString(pid()), "fd"))) {
      for (Path file : files) {
        String target = target(file);
        if (target.endsWith(end)) {
          return new File(target).getParentFile();
        }
      }
    } catch (IOException e) {
      // The process has exited.
    }
    return null;
  }

  private static String target(Path file) {
    try {
      return Files.readSymbolicLink(file).toString();
    } catch (IOException e) {
      return ""; // closed after the listing
    }
  }

  long pid() {
    try {
      if (!System.getProperty("java.specification.version").equals("1.8")) {
        return (Long) Process.class.getMethod("pid").invoke(process);
      }
      Field pid = process.getClass().getDeclaredField("pid");
      pid.setAccessible(true);
      return pid.getLong(process);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Reports a problem for each node that exited without being stopped by a test. */
  static void checkAlive() {
    for (Process process : ALIVE) {
      if (!process.isAlive() && ALIVE.remove(process)) {
        Problems.add("a JournalNode ended that the test had not stopped, with status " + process.exitValue());
      }
    }
  }

  /** Stops the process. If served is true, the process must still be running and must shut down cleanly. */
  void stop(boolean served) throws IOException {
    try {
      if (served) {
        checkAlive();
      }
      boolean ran = served && process.isAlive();
      ALIVE.remove(process);
      if (!Settings.stopByKill()) {
        process.destroy();
        if (!process.waitFor(TERM_SECONDS, TimeUnit.SECONDS)) {
          if (!Settings.control()) {
            Problems.add("SIGTERM did not end a JournalNode in " + TERM_SECONDS + " s");
          }
        } else if (ran && process.exitValue() != ENDED_BY_TERM && !(Settings.control() && process.exitValue() == 0)) {
          Problems.add("a JournalNode ended with status " + process.exitValue() + " after SIGTERM, see " + log);
        }
      }
      process.destroyForcibly().waitFor();
      if (panicked()) {
        Problems.add("a JournalNode panicked, see " + log);
      }
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Returns whether the log contains a Go panic or fatal error. */
  private boolean panicked() throws IOException {
    return logged().anyMatch(line -> line.startsWith("panic: ") || line.startsWith("fatal error: "));
  }

  private static IOException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new IOException("interrupted", e);
  }
}
