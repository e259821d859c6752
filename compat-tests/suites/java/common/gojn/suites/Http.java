package gojn.suites;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.UndeclaredThrowableException;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivilegedExceptionAction;
import java.security.cert.X509Certificate;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.authentication.client.AuthenticatedURL;

/** Sends GET requests to a node. Verifying the node's certificate is left to the tests. */
final class Http {
  private static final int LIMIT_MILLIS = 20_000;

  private Http() {}

  /** Returns whether the URL responds, with any HTTP status. */
  static boolean answers(String url) {
    try {
      HttpURLConnection connection = open(url);
      connection.getResponseCode();
      connection.disconnect();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  static String get(String url) throws IOException {
    HttpURLConnection connection = open(url);
    try {
      int status = connection.getResponseCode();
      if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
        connection = openWithTicket(url);
        status = connection.getResponseCode();
      }
      if (status != HttpURLConnection.HTTP_OK) {
        throw new IOException(url + " answered " + status + " " + connection.getResponseMessage());
      }
      try (InputStream in = connection.getInputStream()) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        IOUtils.copyBytes(in, body, 4096);
        return body.toString(StandardCharsets.UTF_8.name());
      }
    } finally {
      connection.disconnect();
    }
  }

  /** Opens a connection with the Kerberos ticket of this JVM's login user, which is usually the JournalNode. */
  private static HttpURLConnection openWithTicket(String url) throws IOException {
    try {
      return UserGroupInformation.getLoginUser().doAs((PrivilegedExceptionAction<HttpURLConnection>) () ->
          new AuthenticatedURL(null, Http::configure).openConnection(new URL(url), new AuthenticatedURL.Token()));
    } catch (InterruptedException | UndeclaredThrowableException e) {
      throw new IOException(url + " with a ticket", e);
    }
  }

  private static HttpURLConnection open(String url) throws IOException {
    return configure((HttpURLConnection) new URL(url).openConnection());
  }

  private static HttpURLConnection configure(HttpURLConnection connection) throws IOException {
    connection.setConnectTimeout(LIMIT_MILLIS);
    connection.setReadTimeout(LIMIT_MILLIS);
    if (connection instanceof HttpsURLConnection) {
      HttpsURLConnection tls = (HttpsURLConnection) connection;
      tls.setHostnameVerifier((host, session) -> true);
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new Anybody()}, null);
        tls.setSSLSocketFactory(context.getSocketFactory());
      } catch (GeneralSecurityException e) {
        throw new IOException("TLS without trust", e);
      }
    }
    return connection;
  }

  private static final class Anybody implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
