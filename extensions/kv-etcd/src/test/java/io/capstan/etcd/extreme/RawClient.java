package io.capstan.etcd.extreme;

import com.google.protobuf.ByteString;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A client that sends copies of a serialized request to a loopback port, and discards the
 * responses.
 */
final class RawClient {
  /** The time for which a long-lived call stays open. */
  private static final Duration LINGER = Duration.ofMillis(100);

  /** The time for which a burst does not read its responses. */
  private static final Duration NOT_READING = Duration.ofMillis(700);

  /** The number of responses after which a stream counts as served. It may ask for gigabytes. */
  private static final int SERVED_MESSAGES = 500;

  private static final Set<Status.Code> BROKEN =
      Set.of(
          Status.Code.CANCELLED,
          Status.Code.INTERNAL,
          Status.Code.UNKNOWN,
          Status.Code.UNAVAILABLE);

  private static final Marshaller<ByteString> BYTES =
      new Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
          return message.newInput();
        }

        @Override
        public ByteString parse(InputStream message) {
          return ByteString.EMPTY;
        }
      };

  private RawClient() {}

  /** Makes concurrent calls on new connections, and returns what went wrong. */
  static Set<String> call(
      Rpc rpc, ByteString request, int copies, int connections, boolean compressed)
      throws InterruptedException {
    var channels = Stream.generate(() -> SmallNode.connect(rpc.port())).limit(connections).toList();
    Set<String> problems = ConcurrentHashMap.newKeySet();
    ByteString flat = ByteString.copyFrom(request.toByteArray()); // gRPC then knows the length
    var open = new CountDownLatch(copies);
    CallOptions options = CallOptions.DEFAULT.withCompression(compressed ? "gzip" : null);
    try {
      List<ClientCall<?, ?>> calls = new ArrayList<>();
      for (int i = 0; i < copies; i++) {
        var call =
            channels
                .get(i % connections)
                .newCall(rpc.method().toBuilder(BYTES, BYTES).build(), options);
        call.start(listener(open, problems), new Metadata());
        call.sendMessage(flat);
        call.halfClose();
        calls.add(call);
      }
      var unused = open.await(copies > 1 ? NOT_READING.toMillis() : 0, TimeUnit.MILLISECONDS);
      calls.forEach(call -> call.request(Integer.MAX_VALUE));
      if (!open.await(timeout(rpc.isLongLived()), TimeUnit.MILLISECONDS) && !rpc.isLongLived()) {
        problems.add(open.getCount() + " calls got no answer");
      }
      return Set.copyOf(problems);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static ClientCall.Listener<ByteString> listener(
      CountDownLatch open, Set<String> problems) {
    return new ClientCall.Listener<>() {
      private int messages;

      @Override
      public void onMessage(ByteString message) {
        if (++messages == SERVED_MESSAGES) {
          open.countDown();
        }
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        boolean explained =
            trailers.containsKey(GrpcErrors.ERROR_KEY)
                || String.valueOf(status.getDescription())
                    .matches("(?s)(etcdserver:|capstan:|election:|\"leader\").*");
        if (BROKEN.contains(status.getCode()) && !explained) {
          problems.add(status.getCode() + ": " + status.getDescription());
        }
        if (messages < SERVED_MESSAGES) {
          open.countDown();
        }
      }
    };
  }

  /** Sends an HTTP request on several connections before reading, and returns what went wrong. */
  static Set<String> send(int port, String request, int copies, boolean longLived)
      throws IOException {
    byte[] bytes = request.getBytes(StandardCharsets.ISO_8859_1);
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < copies; i++) {
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        write(sockets.get(i), bytes);
      }
      var unused = copies > 1 && new Poll(Ticker.system(), NOT_READING).pause();
      ExecutorService readers = Threads.fixed("reader", copies);
      var results =
          sockets.stream()
              .map(socket -> CompletableFuture.supplyAsync(() -> read(socket, longLived), readers))
              .toList();
      readers.shutdown();
      return results.stream().flatMap(result -> result.join().stream()).collect(Collectors.toSet());
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static void write(Socket socket, byte[] request) {
    try {
      socket.getOutputStream().write(request);
    } catch (IOException refusedEarly) {
      // The server need not read the rest of a request that it has refused.
    }
  }

  private static Optional<String> read(Socket socket, boolean longLived) {
    try (socket) {
      socket.setSoTimeout(timeout(longLived));
      String status =
          new String(socket.getInputStream().readNBytes(12), StandardCharsets.ISO_8859_1);
      return status.startsWith("HTTP/1.")
          ? Optional.empty()
          : Optional.of("closed without a response");
    } catch (SocketTimeoutException e) {
      return longLived ? Optional.empty() : Optional.of("no answer");
    } catch (IOException e) {
      return Optional.of(e.toString());
    }
  }

  private static int timeout(boolean longLived) {
    return (int) (longLived ? LINGER : ExtremeRequestsTest.TIMEOUT).toMillis();
  }
}
