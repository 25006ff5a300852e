package io.capstan.server.frontend.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Loopback connections that send exactly the bytes that a test gives them. */
public final class RawClients implements AutoCloseable {
  private final List<Socket> sockets = new ArrayList<>();

  /** Returns a context that presents and trusts a new self-signed certificate. */
  public static SSLContext selfSigned(Path directory) throws Exception {
    Path file = directory.resolve("keys.p12");
    String password = "password";
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    assertEquals(
        0,
        new ProcessBuilder(
                keytool,
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=node",
                "-keystore",
                file.toString(),
                "-storepass",
                password)
            .start()
            .waitFor());
    KeyStore store = KeyStore.getInstance(file.toFile(), password.toCharArray());
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, password.toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  /** Connects and sends the text. The small receive buffer makes large responses wait. */
  public Socket send(int port, Optional<SSLContext> tls, String text) throws IOException {
    Socket socket = new Socket();
    sockets.add(socket);
    socket.setReceiveBufferSize(64 << 10);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    if (tls.isPresent()) {
      socket = tls.get().getSocketFactory().createSocket(socket, "127.0.0.1", port, true);
    }
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return socket;
  }

  /** Reads until the server closes the connection. */
  public static String rest(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
