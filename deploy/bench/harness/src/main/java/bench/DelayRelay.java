package bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP relay from a port of 127.0.0.2 to the same port of 127.0.0.1, which delays the bytes in
 * each direction by half a round trip. Delays overlap, as on a long link. Unlike netem, the relay
 * needs neither privileges nor a kernel module.
 */
public final class DelayRelay implements AutoCloseable {
  static final InetAddress FRONT = loopback(2);
  static final InetAddress BACK = loopback(1);

  private static final int CHUNK_BYTES = 64 * 1024;
  private static final int CHUNKS_IN_FLIGHT = 1024;
  private static final int PROBES = 25;

  private final ServerSocket listener;
  private final long delayNanos;

  /** Bytes in transit. An empty chunk marks the end of the stream. */
  private static final class Chunk {
    final byte[] bytes;
    final long receivedNanos = System.nanoTime();

    Chunk(byte[] bytes) {
      this.bytes = bytes;
    }
  }

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  DelayRelay(int port, Duration roundTrip) throws IOException {
    listener = listen(FRONT, port);
    delayNanos = roundTrip.toNanos() / 2;
    spawn(this::accept);
  }

  /**
   * Prints the measured round trip and relays until the process is terminated. Arguments: {@code
   * ROUND_TRIP_MILLIS PORT...}.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Duration roundTrip = Duration.ofMillis(Long.parseLong(arguments[0]));
    for (int i = 1; i < arguments.length; i++) {
      var unused = new DelayRelay(Integer.parseInt(arguments[i]), roundTrip);
    }
    System.out.println("rtt_us " + measure(roundTrip).toNanos() / 1000);
    Thread.currentThread().join();
  }

  /** Returns the median time that one byte takes through a relay and back. */
  static Duration measure(Duration roundTrip) throws IOException {
    long[] nanos = new long[PROBES];
    try (ServerSocket server = listen(BACK, 0);
        DelayRelay relay = new DelayRelay(server.getLocalPort(), roundTrip);
        Socket near = new Socket(FRONT, server.getLocalPort());
        Socket far = server.accept()) {
      for (int i = 0; i < PROBES; i++) {
        long start = System.nanoTime();
        near.getOutputStream().write(i);
        far.getOutputStream().write(far.getInputStream().read());
        if (near.getInputStream().read() != i) {
          throw new IOException("the relay lost a probe");
        }
        nanos[i] = System.nanoTime() - start;
      }
    }
    Arrays.sort(nanos);
    return Duration.ofNanos(nanos[PROBES / 2]);
  }

  private static InetAddress loopback(int host) {
    try {
      return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  static ServerSocket listen(InetAddress host, int port) throws IOException {
    return new ServerSocket(port, 0, host);
  }

  private void accept() throws IOException {
    while (!listener.isClosed()) {
      Socket front = listener.accept();
      spawn(() -> relay(front));
    }
  }

  private void relay(Socket front) throws IOException, InterruptedException {
    try (front;
        Socket back = new Socket(BACK, listener.getLocalPort())) {
      CountDownLatch directions = new CountDownLatch(2);
      forward(front, back, directions);
      forward(back, front, directions);
      directions.await();
    }
  }

  private void forward(Socket from, Socket to, CountDownLatch directions) throws IOException {
    to.setTcpNoDelay(true);
    BlockingQueue<Chunk> link = new ArrayBlockingQueue<>(CHUNKS_IN_FLIGHT);
    Thread receiver = spawn(() -> receive(from, link));
    spawn(() -> {
      try {
        deliver(link, to);
      } finally {
        receiver.interrupt();
        directions.countDown();
      }
    });
  }

  private static void receive(Socket from, BlockingQueue<Chunk> link) throws InterruptedException {
    byte[] buffer = new byte[CHUNK_BYTES];
    try {
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        link.put(new Chunk(Arrays.copyOf(buffer, count)));
      }
    } catch (IOException reset) {
      // The other side sees a reset as the end of the stream.
    }
    link.put(new Chunk(new byte[0]));
  }

  private void deliver(BlockingQueue<Chunk> link, Socket to)
      throws IOException, InterruptedException {
    for (Chunk chunk = link.take(); chunk.bytes.length > 0; chunk = link.take()) {
      for (long left; (left = chunk.receivedNanos + delayNanos - System.nanoTime()) > 0; ) {
        LockSupport.parkNanos(left);
      }
      to.getOutputStream().write(chunk.bytes);
    }
    to.shutdownOutput();
  }

  private static Thread spawn(Task task) {
    Thread thread =
        new Thread(() -> {
          try {
            task.run();
          } catch (IOException | InterruptedException closed) {
            // Connections are refused and reset whenever a node starts or stops.
          }
        });
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /** Stops accepting connections. Established connections last until their peers close them. */
  @Override
  public void close() throws IOException {
    listener.close();
  }
}
