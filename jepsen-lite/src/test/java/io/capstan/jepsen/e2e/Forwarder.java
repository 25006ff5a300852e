package io.capstan.jepsen.e2e;

import io.capstan.runtime.Threads;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A TCP forwarder on 127.0.0.1, like a published port or a load balancer. It accepts a connection
 * before it contacts a target, and closes it if that fails.
 */
final class Forwarder implements AutoCloseable {
  private final ServerSocket listener;
  private final List<InetSocketAddress> targets;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final AtomicLong forwarded = new AtomicLong();

  /** Starts forwarding to the targets in turn. Without targets, connections get no response. */
  Forwarder(int port, List<InetSocketAddress> targets) throws IOException {
    this.listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    this.targets = targets;
    if (!targets.isEmpty()) {
      start(listener, this::accept);
    }
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  long forwardedBytes() {
    return forwarded.get();
  }

  /** Closes the established connections. */
  void disconnect() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private void accept() throws IOException {
    for (int turn = 0; ; turn++) {
      Socket client = listener.accept();
      sockets.add(client);
      InetSocketAddress target = targets.get(turn % targets.size());
      start(
          client,
          () -> {
            Socket node = new Socket(target.getAddress(), target.getPort());
            start(node, () -> copy(client, node));
            copy(node, client);
          });
    }
  }

  private void copy(Socket from, Socket to) throws IOException {
    to.setTcpNoDelay(true);
    InputStream in = from.getInputStream();
    byte[] bytes = new byte[8192];
    for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
      forwarded.addAndGet(read);
      to.getOutputStream().write(bytes, 0, read);
    }
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void start(Closeable closedAfterward, Work work) {
    var unused =
        Threads.start(
            "forwarder",
            () -> {
              try (closedAfterward) {
                work.run();
              } catch (IOException closed) {
                // The end of the connection, or of the test.
              }
            });
  }

  @Override
  public void close() throws IOException {
    listener.close();
    disconnect();
  }
}
