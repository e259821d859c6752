import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Paths;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HDFSPolicyProvider;
import org.apache.hadoop.security.SaslRpcServer.AuthMethod;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.authorize.ProxyUsers;
import org.apache.hadoop.security.authorize.ServiceAuthorizationManager;

/**
 * Answers cases.txt as Server.Connection.authorizeConnection does, one line for each that asks:
 * java --add-exports java.security.jgss/sun.security.krb5=ALL-UNNAMED -Djava.security.krb5.conf=FILE -cp 'LIB/*' Authorize.java cases.txt,
 * where LIB has the jars of the release and FILE says default_realm = EXAMPLE.COM. Made with JDK 17.
 */
public class Authorize {
  static Configuration conf;

  static void reset() {
    conf = new Configuration();
    conf.set("hadoop.user.group.static.mapping.overrides", "ann=staff,ops;bob=staff;cat=;hdfs=;hue=;alice=;nn=;jn=;a.b=");
  }

  public static void main(String[] args) throws Exception {
    reset();
    for (String line : Files.readAllLines(Paths.get(args[0]))) {
      if (line.equals("reset")) {
        reset();
      } else if (line.startsWith("set ")) {
        String[] pair = line.substring(4).split("=", 2);
        conf.set(pair[0], pair[1]);
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        System.out.println(ask(line.split(" ")));
      }
    }
  }

  static String ask(String[] words) throws Exception {
    UserGroupInformation.setConfiguration(conf);
    AuthMethod method = UserGroupInformation.isSecurityEnabled() ? AuthMethod.KERBEROS : AuthMethod.SIMPLE;
    int at = 1;
    UserGroupInformation user = UserGroupInformation.createRemoteUser(words[0], method);
    if (words[1].equals("via")) {
      at = 3;
      user = UserGroupInformation.createProxyUser(words[0], UserGroupInformation.createRemoteUser(words[2], method));
    }
    InetAddress address = InetAddress.getByName(words[at + 1]);
    try {
      if (at == 3) {
        ProxyUsers.refreshSuperUserGroupsConfiguration(conf);
        ProxyUsers.authorize(user, address.getHostAddress());
      }
      if (conf.getBoolean("hadoop.security.authorization", false)) {
        Class<?> protocol;
        try {
          protocol = Class.forName("org.apache.hadoop.hdfs.qjournal.protocol." + words[at + 3]);
        } catch (ClassNotFoundException e) {
          return "Unknown protocol: " + e.getMessage(); // Server.authorize
        }
        ServiceAuthorizationManager manager = new ServiceAuthorizationManager();
        manager.refreshWithLoadedConfiguration(conf, new HDFSPolicyProvider());
        manager.authorize(user, protocol, conf, address);
      }
    } catch (IOException e) {
      return e.getMessage();
    }
    return "yes";
  }
}
