import java.nio.file.Files;
import java.nio.file.Paths;
import org.apache.hadoop.security.authentication.util.KerberosName;

/**
 * Answers names.txt, one line for each name, errors after a "!":
 * java --add-exports java.security.jgss/sun.security.krb5=ALL-UNNAMED -Djava.security.krb5.conf=FILE -cp 'LIB/*' Names.java names.txt,
 * where LIB has the jars of the release and FILE says default_realm = EXAMPLE.COM. Made with JDK 17.
 */
public class Names {
  public static void main(String[] args) throws Exception {
    String refused = null;
    for (String line : Files.readAllLines(Paths.get(args[0]))) {
      if (line.startsWith("#")) {
        continue;
      }
      if (line.startsWith("rules ")) {
        String[] words = line.split(" ", 3);
        try {
          KerberosName.class.getMethod("setRuleMechanism", String.class).invoke(null, words[1]);
        } catch (NoSuchMethodException e) {
          // 2.7 knows none, and does what mit does
        }
        refused = null;
        try {
          KerberosName.setRules(words[2].replace("\\n", "\n"));
        } catch (RuntimeException e) {
          refused = "!" + e.getMessage();
        }
        continue;
      }
      String answer = refused;
      if (answer == null) {
        try {
          answer = new KerberosName(line).getShortName();
        } catch (Exception e) {
          answer = "!" + e.getMessage();
        }
      }
      System.out.println(answer.split("\n")[0]);
    }
  }
}
