package io.capstan;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.grpc.ManagedChannel;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy between a client and a node that can drop requests or responses. */
final class Proxy implements ChannelFactory {
  private final ServerSocket listener;
  private final int nodePort;
  private final ChannelFactory channels;
  private final List<Closeable> open = new CopyOnWriteArrayList<>();
  private volatile boolean mute;
  private volatile boolean drop;
  private volatile boolean throttled;
  private volatile int lastDropped;
  private final AtomicInteger connections = new AtomicInteger();

  Proxy(String address) throws IOException {
    this(address, new PlaintextChannels(1));
  }

  Proxy(String address, ChannelFactory channels) throws IOException {
    this.channels = channels;
    this.nodePort = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    start(this::accept);
  }

  /** Drops all further responses, but still delivers requests. */
  void mute() {
    mute = true;
  }

  /** Drops all further requests. */
  void drop() {
    drop = true;
  }

  /** Silently drops the established connections, but not later ones. */
  void dropEstablished() {
    lastDropped = connections.get();
  }

  /** Limits the requests of each connection to 80 KiB per second. */
  void throttle() {
    throttled = true;
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  int connections() {
    return connections.get();
  }

  /** Closes all connections, and refuses new ones. */
  void refuse() throws IOException {
    listener.close();
    heal();
  }

  /** Stops dropping traffic, and closes all connections so that clients reconnect. */
  void heal() throws IOException {
    mute = false;
    drop = false;
    for (Closeable each : open) {
      each.close();
    }
    open.clear();
  }

  private void accept() throws IOException {
    while (true) {
      Socket client = listener.accept();
      Socket node = new Socket(InetAddress.getLoopbackAddress(), nodePort);
      int number = connections.incrementAndGet();
      open.add(client);
      open.add(node);
      start(() -> copy(client, node, false, number));
      start(() -> copy(node, client, true, number));
    }
  }

  private void copy(Socket from, Socket to, boolean answers, int number) throws IOException {
    InputStream input = from.getInputStream();
    byte[] bytes = new byte[8192];
    try {
      for (int read = input.read(bytes); read >= 0; read = input.read(bytes)) {
        if (throttled && !answers) {
          var unused = new Poll(Ticker.system(), Duration.ofMillis(100)).pause();
        }
        if (forwards(answers, number)) {
          to.getOutputStream().write(bytes, 0, read);
        }
      }
    } finally {
      if (forwards(answers, number)) {
        to.shutdownOutput();
      }
    }
  }

  private boolean forwards(boolean answers, int number) {
    return number > lastDropped && (answers ? !mute : !drop);
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void start(Work work) {
    Thread thread =
        new Thread(() -> {
          try {
            work.run();
          } catch (IOException closed) {
            // The end of the connection, or of the test.
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return channels.open(address());
  }

  @Override
  public void close() {
    channels.close();
    try {
      listener.close();
      heal();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
