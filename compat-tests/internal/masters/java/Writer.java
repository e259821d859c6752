import java.io.IOException;
import java.io.OutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;

/** A client that keeps creating directories and small files below the given path, and reports each outcome on standard error. */
public class Writer {
  private interface Operation {
    void run(Path path) throws IOException;
  }

  public static void main(String[] args) throws IOException {
    FileSystem fs = FileSystem.get(new HdfsConfiguration());
    new Thread(() -> repeat(args[0] + "/file", path -> {
      try (OutputStream out = fs.create(path, (short) 1)) {
        out.write(new byte[1000]);
      }
    })).start();
    repeat(args[0] + "/dir", fs::mkdirs);
  }

  private static void repeat(String prefix, Operation operation) {
    for (int n = 0; ; n++) {
      try {
        operation.run(new Path(prefix + n));
        System.err.println("acknowledged " + prefix + n + " " + System.currentTimeMillis());
      } catch (IOException e) {
        System.err.println("failed " + prefix + n + " " + e);
      }
      try {
        Thread.sleep(200);
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
