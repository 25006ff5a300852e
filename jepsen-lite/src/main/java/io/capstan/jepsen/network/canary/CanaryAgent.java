package io.capstan.jepsen.network.canary;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A probe process that runs in one node's network namespace and depends only on {@code java.base}.
 * It sends a datagram to every other agent at a fixed interval, and reports each datagram that it
 * receives.
 *
 * <p>The arguments are the node id, the port on which all agents receive, and the send interval in
 * milliseconds. Each line of standard input replaces the list of peer addresses, which are
 * separated by spaces. The agent exits when standard input closes. Each line of standard output
 * reports one datagram: the sender's id and the transit time in nanoseconds, which is meaningful
 * only between processes on the same machine.
 *
 * <p>Thread safety: one thread reads standard input, one sends, and one receives.
 */
public final class CanaryAgent {
  private static final int DATAGRAM_BYTES_MAX = 512;

  private final byte[] id;
  private final int port;
  private final long pauseNanos;
  private final DatagramSocket socket;
  private volatile List<InetAddress> others = List.of();

  private CanaryAgent(String id, int port, long pauseMillis) throws IOException {
    this.id = id.getBytes(StandardCharsets.UTF_8);
    this.port = port;
    this.pauseNanos = pauseMillis * 1_000_000;
    this.socket = new DatagramSocket(port);
  }

  /** Runs until standard input ends. */
  public static void main(String[] arguments) throws IOException {
    new CanaryAgent(arguments[0], Integer.parseInt(arguments[1]), Long.parseLong(arguments[2]))
        .run();
  }

  private void run() throws IOException {
    start("sender", this::send);
    start("receiver", this::receive);
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      others = resolve(line);
    }
  }

  private static void start(String name, Runnable loop) {
    Thread thread = new Thread(loop, name);
    thread.setDaemon(true);
    thread.start();
  }

  private static List<InetAddress> resolve(String hosts) throws IOException {
    List<InetAddress> addresses = new ArrayList<>();
    for (String host : hosts.strip().split(" +", -1)) {
      if (!host.isEmpty()) {
        addresses.add(InetAddress.getByName(host));
      }
    }
    return List.copyOf(addresses);
  }

  private void send() {
    while (true) {
      for (InetAddress other : others) {
        sendTo(other);
      }
      LockSupport.parkNanos(pauseNanos);
    }
  }

  private void sendTo(InetAddress other) {
    byte[] beat =
        ByteBuffer.allocate(Long.BYTES + id.length).putLong(System.nanoTime()).put(id).array();
    try {
      socket.send(new DatagramPacket(beat, beat.length, other, port));
    } catch (IOException lost) {
      // A failed send is a lost datagram, which is what canaries are meant to detect.
    }
  }

  private void receive() {
    DatagramPacket beat = new DatagramPacket(new byte[DATAGRAM_BYTES_MAX], DATAGRAM_BYTES_MAX);
    while (true) {
      beat.setLength(DATAGRAM_BYTES_MAX);
      try {
        socket.receive(beat);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      report(ByteBuffer.wrap(beat.getData(), 0, beat.getLength()));
    }
  }

  private static void report(ByteBuffer beat) {
    long travelledNanos = System.nanoTime() - beat.getLong();
    System.out.println(StandardCharsets.UTF_8.decode(beat) + " " + travelledNanos);
  }
}
