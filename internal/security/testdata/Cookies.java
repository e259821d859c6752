import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Properties;
import javax.servlet.ServletContext;
import javax.servlet.http.HttpServletResponse;
import org.apache.hadoop.security.authentication.server.AuthenticationFilter;
import org.apache.hadoop.security.authentication.server.AuthenticationToken;
import org.apache.hadoop.security.authentication.util.Signer;
import org.apache.hadoop.security.authentication.util.SignerSecretProvider;

/**
 * Prints the Set-Cookie headers that Hadoop's own classes make, as cookies-VERSION.txt has them:
 * java -cp 'LIB/*' Cookies.java, where LIB has the jars of the release.
 */
public class Cookies {
  static final long END = 1797666066923L;

  public static void main(String[] args) throws Exception {
    Signer signer = new Signer(new SignerSecretProvider() {
      @Override public void init(Properties config, ServletContext context, long validity) { }
      @Override public byte[] getCurrentSecret() { return "secret \u00e9\n".getBytes(java.nio.charset.StandardCharsets.UTF_8); }
      @Override public byte[][] getAllSecrets() { return new byte[][] {getCurrentSecret()}; }
    });
    print("kerberos", signer.sign(token("hdfs", "nn/h1.example.com@EXAMPLE.COM", "kerberos", 0)), null, END, false, false);
    print("simple", signer.sign(token("ann", "ann", "simple", 0)), null, END, false, false);
    print("inactive", signer.sign(token("hdfs", "nn/h1.example.com@EXAMPLE.COM", "kerberos", END - 1000)), null, END, false, false);
    print("domain-secure", signer.sign(token("ann", "ann", "simple", 0)), "example.com", END, false, true);
    print("persistent", signer.sign(token("ann", "ann", "simple", 0)), null, END, true, false);
    print("none", "", null, 0, false, false);
    print("none-domain-persistent-secure", "", "example.com", 0, true, true);
  }

  static String token(String user, String principal, String type, long inactive) throws Exception {
    AuthenticationToken token = new AuthenticationToken(user, principal, type);
    if (inactive != 0) {
      try {
        AuthenticationToken.class.getMethod("setMaxInactives", long.class).invoke(token, inactive);
      } catch (NoSuchMethodException e) {
        // 2.7 has none
      }
    }
    token.setExpires(END); // makes the text
    return token.toString();
  }

  static void print(String name, String token, String domain, long end, boolean persistent, boolean secure) throws Exception {
    HttpServletResponse response = (HttpServletResponse) Proxy.newProxyInstance(Cookies.class.getClassLoader(),
        new Class<?>[] {HttpServletResponse.class}, (proxy, method, headers) -> {
          System.out.println(name + " " + headers[1]);
          return null;
        });
    for (Method m : AuthenticationFilter.class.getMethods()) {
      if (m.getName().equals("createAuthCookie")) {
        if (m.getParameterCount() == 7) {
          m.invoke(null, response, token, domain, "/", end, persistent, secure);
        } else {
          m.invoke(null, response, token, domain, null, end, secure); // HttpServer2 of 2.7 sets no path
        }
      }
    }
  }
}
