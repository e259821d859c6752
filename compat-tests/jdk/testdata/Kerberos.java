import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.PrivilegedExceptionAction;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import javax.security.auth.Subject;
import com.sun.security.auth.module.Krb5LoginModule;
import org.ietf.jgss.*;
import sun.security.krb5.Config;
import sun.security.krb5.PrincipalName;
import sun.security.krb5.Realm;

/** Reads one tab-separated command per line and prints one response line for each. Errors begin with "!". */
public class Kerberos {
  static Subject subject;
  static GSSContext context;

  @SuppressWarnings("removal") // JDK 17 lacks Subject.callAs
  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; ) {
      String[] words = line.split("\t", -1);
      try {
        System.out.println(Subject.doAs(subject, (PrivilegedExceptionAction<String>) () -> answer(words)));
      } catch (Exception e) {
        System.out.println(("!" + e + " " + e.getCause()).replace('\n', ' '));
      }
    }
  }

  static String answer(String[] w) throws Exception {
    GSSManager gss = GSSManager.getInstance();
    Oid kerberos = new Oid("1.2.840.113554.1.2.2"), principal = new Oid("1.2.840.113554.1.2.2.1");
    switch (w[0]) {
      case "conf":
        System.setProperty("java.security.krb5.conf", w[1]);
        Config.refresh();
        return "";
      case "read": // arguments: a host and a client's realm
        Config c = Config.getInstance();
        String realm = c.getDefaultRealm();
        return String.join("|", realm, c.getKDCList(realm), Arrays.toString(c.defaultEtype("default_tkt_enctypes")),
            Arrays.toString(c.defaultEtype("default_tgs_enctypes")), Arrays.toString(c.defaultEtype("permitted_enctypes")),
            new PrincipalName("HTTP/" + w[1], PrincipalName.KRB_NT_SRV_HST).getRealmString(), String.join(" ", Realm.getRealmsList(w[2], realm)));
      case "login": // arguments: principal, keytab, and whether to contact the KDC
        Krb5LoginModule module = new Krb5LoginModule();
        module.initialize(subject = new Subject(), null, Map.of(), Map.of("principal", w[1], "keyTab", w[2], "useKeyTab", "true",
            "storeKey", "true", "doNotPrompt", "true", "isInitiator", w[3]));
        module.login();
        module.commit();
        return "";
      case "initiate":
        context = gss.createContext(gss.createName(w[1], principal), kerberos, null, 0);
        return text(context.initSecContext(new byte[0], 0, 0));
      case "accept":
        context = gss.createContext((GSSCredential) null);
        break;
      default:
    }
    byte[] b = Base64.getDecoder().decode(w[1]);
    switch (w[0]) {
      case "accept":
        return text(context.acceptSecContext(b, 0, b.length));
      case "finish":
        return text(context.initSecContext(b, 0, b.length));
      case "wrap":
        return text(context.wrap(b, 0, b.length, new MessageProp(0, Boolean.parseBoolean(w[2]))));
      default:
        MessageProp said = new MessageProp(false);
        byte[] message = context.unwrap(b, 0, b.length, said);
        boolean inOrder = !said.isGapToken() && !said.isOldToken() && !said.isDuplicateToken() && !said.isUnseqToken();
        return inOrder && said.getPrivacy() == Boolean.parseBoolean(w[2]) ? text(message) : "!out of order, or not protected as asked";
    }
  }

  static String text(byte[] b) {
    return b == null ? "" : Base64.getEncoder().encodeToString(b);
  }
}
