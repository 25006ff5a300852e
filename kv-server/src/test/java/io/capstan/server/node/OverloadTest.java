package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Get;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node that is sent more than it serves within limit-latency, over a real connection. */
@Timeout(300)
@Tag("slow")
class OverloadTest {
  private static final int FRAME = 1_000;
  private static final int BURST = 4 * FRAME;
  private static final int BURSTS_MAX = 100;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[200]);

  @Test
  void excessWritesAreRefusedAndHaveNoEffect(@TempDir Path directory) throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start("--limit-latency=1ms", "--strong-shards=1");
      KeyValueGrpc.KeyValueStub data = KeyValueGrpc.newStub(node.channel());
      assertEquals(65_536, limit(node));

      for (int burst = 0; burst < BURSTS_MAX; burst++) {
        int first = burst * BURST;
        List<Outcome> puts = send(data, BURST, i -> put(first + i));
        if (puts.stream().anyMatch(Outcome::hasError)) {
          assertTrue(limit(node) < BURST);
          assertOnlyAcknowledgedPutsHappened(data, first, puts);
          return;
        }
      }
      fail("nothing was refused; the limit is " + limit(node));
    }
  }

  /** Each batch of gets stays within the lowest admission limit, so none is refused. */
  private static void assertOnlyAcknowledgedPutsHappened(
      KeyValueGrpc.KeyValueStub data, int first, List<Outcome> puts) {
    List<Outcome> gets = new ArrayList<>();
    while (gets.size() < puts.size()) {
      int from = first + gets.size();
      gets.addAll(send(data, FRAME, i -> get(from + i)));
    }
    assertTrue(puts.stream().anyMatch(Outcome::hasPut), "some puts still succeed");
    for (int i = 0; i < puts.size(); i++) {
      Outcome put = puts.get(i);
      if (put.hasError()) {
        assertEquals(Failure.OVERLOADED, Failure.of(put.getError().getCode()));
        assertTrue(put.getError().getMessage().contains("limit-latency"), put::toString);
      }
      assertTrue(gets.get(i).hasGet(), gets.get(i)::toString);
      assertEquals(put.hasPut(), gets.get(i).getGet().getFound(), "row " + (first + i));
    }
  }

  /** Pipelines operations on one stream, and returns their outcomes in order. */
  private static List<Outcome> send(
      KeyValueGrpc.KeyValueStub data, int count, IntFunction<Operation> operations) {
    Outcomes outcomes = new Outcomes();
    StreamObserver<RequestFrame> stream = data.pipeline(outcomes);
    for (int first = 0; first < count; first += FRAME) {
      RequestFrame.Builder frame = RequestFrame.newBuilder().setFormat(1);
      for (int id = first; id < first + FRAME; id++) {
        frame
            .addItemsBuilder()
            .setId(id)
            .setHeader(TestNode.HEADER)
            .setOperation(operations.apply(id));
      }
      stream.onNext(frame.build());
    }
    stream.onCompleted();
    List<Outcome> all = Await.result(outcomes.all);
    assertEquals(count, all.size());
    return all;
  }

  private static final class Outcomes implements StreamObserver<ResponseFrame> {
    private final Map<Long, Outcome> byId = new TreeMap<>();
    final CompletableFuture<List<Outcome>> all = new CompletableFuture<>();

    @Override
    public void onNext(ResponseFrame frame) {
      frame.getItemsList().forEach(item -> byId.put(item.getId(), item.getOutcome()));
    }

    @Override
    public void onError(Throwable failure) {
      all.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      all.complete(List.copyOf(byId.values()));
    }
  }

  private static Operation put(int row) {
    return Operation.newBuilder().setPut(Put.newBuilder().setKey(key(row)).setValue(VALUE)).build();
  }

  private static Operation get(int row) {
    return Operation.newBuilder().setGet(Get.newBuilder().setKey(key(row))).build();
  }

  private static ByteString key(int row) {
    return ByteString.copyFromUtf8("row " + row);
  }

  private static double limit(TestNode node) {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("capstan_request_limit_operations"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .findFirst()
        .orElseThrow();
  }
}
