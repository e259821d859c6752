import java.io.*;
import java.nio.charset.Charset;
import java.util.*;
import org.apache.hadoop.conf.Configuration;

/** Prints what Hadoop reads for the bytes C4 E3 in a file that names each encoding of the JVM; see README.md. */
public class EncodingDump {
  public static void main(String[] args) throws Exception {
    PrintStream out = new PrintStream(System.out, true, "UTF-8");
    for (Charset charset : Charset.availableCharsets().values()) {
      TreeSet<String> names = new TreeSet<>(charset.aliases());
      names.add(charset.name());
      for (String name : names) {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.write(("<?xml version=\"1.0\" encoding=\"" + name + "\"?>\n<configuration><property><name>k</name><value>")
            .getBytes("US-ASCII"));
        file.write(0xc4);
        file.write(0xe3);
        file.write("</value></property></configuration>".getBytes("US-ASCII"));
        Configuration c = new Configuration(false);
        c.addResource(new ByteArrayInputStream(file.toByteArray()));
        try {
          out.println(charset.name() + "\t" + name + "\t" + c.get("k"));
        } catch (RuntimeException e) {
          // An encoding that is no superset of ASCII, or a name that the parser does not know.
        }
      }
    }
  }
}
