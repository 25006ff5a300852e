package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.cluster.Await;
import io.capstan.runtime.Threads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * The loopback ports through which one client of a library reaches the nodes, one port per node.
 * Each connection has its own thread, and ends when either side closes it. Thread-safe after {@link
 * #listen}.
 */
final class Relay implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 << 10;

  private final List<ServerSocket> listeners = new ArrayList<>();

  /** Taken for the duration of a stall. */
  private final Semaphore gate = new Semaphore(1);

  /** The server of one connection, which is closed afterward. */
  @FunctionalInterface
  interface Handler {
    void serve(Socket client) throws IOException;
  }

  /** Opens another port, and returns its {@code host:port}. */
  String listen(Handler handler) {
    try {
      ServerSocket listener = new ServerSocket(0, 0, InetAddress.getAllByName("127.0.0.1")[0]);
      listeners.add(listener);
      inBackground(listener, () -> accept(listener, handler));
      return "127.0.0.1:" + listener.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void accept(ServerSocket listener, Handler handler) throws IOException {
    while (!listener.isClosed()) {
      Socket client = listener.accept();
      client.setTcpNoDelay(true);
      inBackground(client, () -> handler.serve(client));
    }
  }

  /** Delays everything that the client sends, and blocks for as long. */
  void stall(Duration length) {
    gate.acquireUninterruptibly();
    try {
      Await.sleep(length);
    } finally {
      gate.release();
    }
  }

  /** Blocks while the client is stalled. */
  void pass() {
    gate.acquireUninterruptibly();
    gate.release();
  }

  /** Copies bytes in both directions between a client and a node's {@code host:port}. */
  void pipe(Socket client, String address) throws IOException {
    try (Socket node = connect(address)) {
      inBackground(client, () -> node.getInputStream().transferTo(client.getOutputStream()));
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = 0; read >= 0; read = client.getInputStream().read(buffer)) {
        pass();
        node.getOutputStream().write(buffer, 0, read);
      }
    }
  }

  static Socket connect(String address) throws IOException {
    int colon = address.lastIndexOf(':');
    Socket node =
        new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    node.setTcpNoDelay(true);
    return node;
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void inBackground(AutoCloseable socket, Task task) {
    Runnable closing =
        () -> {
          try {
            task.run();
          } catch (IOException expected) {
            // Faults break connections. The client sees this one close, and retries.
          } finally {
            discard(socket);
          }
        };
    Threads.daemon("jepsen-relay", closing).start();
  }

  static void discard(AutoCloseable socket) {
    try {
      socket.close();
    } catch (Exception expected) {
      // Nothing more is sent on it.
    }
  }

  @Override
  public void close() {
    listeners.forEach(Relay::discard);
  }
}
