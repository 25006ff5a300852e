package io.capstan.spring;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A TCP forwarder that lets a test act between any two requests of a client. */
final class Forwarder implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile Runnable beforeRequest = () -> {};

  Forwarder(String address) throws IOException {
    threads.execute(() -> accept(URI.create("//" + address)));
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Runs the action whenever bytes of the client are about to be forwarded. */
  void beforeEachRequest(Runnable action) {
    beforeRequest = action;
  }

  private void accept(URI target) {
    try (listener) {
      while (true) {
        Socket client = listener.accept();
        Socket node = new Socket(target.getHost(), target.getPort());
        threads.execute(() -> copy(client, node, () -> beforeRequest.run()));
        threads.execute(() -> copy(node, client, () -> {}));
      }
    } catch (IOException expected) {
      // The forwarder was closed.
    }
  }

  private static void copy(Socket from, Socket to, Runnable before) {
    byte[] buffer = new byte[1 << 16];
    try (from;
        to) {
      for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
        before.run();
        to.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException expected) {
      // Either side has disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdown();
  }
}
