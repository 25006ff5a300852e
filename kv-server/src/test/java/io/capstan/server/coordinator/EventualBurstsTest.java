package io.capstan.server.coordinator;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.server.coordinator.ThreeCrdtNodes.get;
import static io.capstan.server.coordinator.ThreeCrdtNodes.header;
import static io.capstan.server.coordinator.ThreeCrdtNodes.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.testing.Await;
import io.capstan.v1.BatchGet;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Quorum;
import io.capstan.v1.Scan;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bursts of expensive requests at a coordinator with a budget of 32 MiB. */
@Timeout(60)
class EventualBurstsTest {
  private static final ByteString KEY = copyFromUtf8("k");
  private static final ByteString LARGE = ByteString.copyFrom(new byte[1 << 20]);
  private static final CrdtKey MAP = new CrdtKey(KEY, PartKey.Kind.FIELD);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void fill() {
    var unused =
        nodes.run(
            header(Level.LEVEL_EVENTUAL, Quorum.QUORUM_ALL).setKeyspace("eventual"),
            put(KEY, LARGE));
    nodes.add(MAP, "field", "old");
    nodes.only(nodes.n1, nodes.n2);
    nodes.workers = tasks::add;
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"get", "batch", "scan", "put"})
  void largeRequestsWaitForMemoryWithoutDelayingOtherKeyspaces(String kind) {
    nodes.n2.mute(true);
    var burst = burst(40, "eventual", i -> large(kind));

    assertTrue(nodes.n2.unanswered() <= 11, nodes.n2.unanswered() + " requests hold 1 MiB each");
    nodes.n2.mute(false);
    await(burst(1, "carts", i -> get(MAP.row())));
    nodes.n2.answerLate();
    await(burst);
  }

  @Test
  void aWaitingWriteFailsDefinitelyAtItsDeadlineAndMemoryIsReleased() {
    nodes.n2.mute(true);
    var burst = burst(20, "eventual", i -> large("put"));

    nodes.advance(TIMEOUT);

    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(burst.get(0)));
    assertEquals(Failure.OVERLOADED, Await.code(burst.get(19)));
    nodes.n2.answerLate();
    await(burst(20, "eventual", i -> large("put")));
  }

  @Test
  void readsAndUpdatesOfOneMapShareTheReadsOfItsState() {
    int before = nodes.n1.reads();

    await(burst(200, "carts", i -> get(MAP.row())));
    await(burst(200, "carts", i -> nodes.add(MAP, "f" + i, KEY, List.of())));

    assertEquals(2, nodes.n1.reads() - before);
    assertEquals(201, values(burst(1, "carts", i -> get(MAP.row()))).size());
  }

  @Test
  @Tag("slow")
  void updatesThatShareAStateCannotAllClaimItsFreeSpace() {
    ByteString value = LARGE.substring(0, 256 << 10);
    // Slow workers: the replicas finish each update before the next is checked.
    Row barrier = nodes.stateRow(nodes.n1, MAP);
    nodes.workers =
        task ->
            tasks.add(() -> {
              task.run();
              Await.result(nodes.n1.store(nodes.key(MAP.row()), barrier));
              Await.result(nodes.n2.store(nodes.key(MAP.row()), barrier));
            });

    var updates = burst(30, "carts", i -> nodes.add(MAP, "f" + i, value, List.of()));

    int bytes = nodes.stateRow(nodes.n1, MAP).payload().size();
    assertTrue(bytes <= Limits.CRDT_BYTES_MAX, bytes + " bytes");
    var refused = updates.stream().filter(CompletableFuture::isCompletedExceptionally).toList();
    assertEquals(22, refused.size());
    refused.forEach(update -> assertEquals(Failure.OVERLOADED, Await.code(update)));
  }

  @Test
  void aReadNeitherJoinsNorWaitsForASlowReadInFlight() {
    nodes.n2.mute(true);
    var slow = burst(1, "carts", i -> get(MAP.row()));
    nodes.n2.mute(false);
    await(burst(1, "carts", i -> nodes.add(MAP, "other", copyFromUtf8("new"), List.of())));

    var next = burst(1, "carts", i -> get(MAP.row()));
    nodes.advance(Duration.ofMillis(100));

    assertEquals(List.of("new", "old"), values(next));
    nodes.n2.answerLate();
    assertEquals(List.of("old"), values(slow));
  }

  @Test
  void readsThatShareAStateKeepTheirOwnDeadlines() {
    nodes.n2.mute(true);
    var shortDeadline =
        nodes.start(
            header(Level.LEVEL_EVENTUAL, Quorum.QUORUM_MAJORITY),
            get(MAP.row()),
            Duration.ofSeconds(1));
    var longDeadline = burst(1, "carts", i -> get(MAP.row()));

    nodes.advance(TIMEOUT.minusSeconds(1));
    runTasks();
    nodes.n2.answerLate();

    assertEquals(Failure.UNAVAILABLE, Await.code(shortDeadline));
    assertEquals(List.of("old"), values(longDeadline));
  }

  private Operation.Builder large(String kind) {
    return switch (kind) {
      case "get" -> get(KEY);
      case "batch" -> Operation.newBuilder().setBatchGet(BatchGet.newBuilder().addKeys(KEY));
      case "scan" ->
          Operation.newBuilder().setScan(Scan.newBuilder().addSlices(nodes.key(KEY).slice()));
      default -> put(KEY, LARGE);
    };
  }

  private List<CompletableFuture<OperationResponse>> burst(
      int count, String keyspace, IntFunction<Operation.Builder> operations) {
    var header = header(Level.LEVEL_EVENTUAL, Quorum.QUORUM_MAJORITY).setKeyspace(keyspace);
    var started =
        IntStream.range(0, count)
            .mapToObj(i -> nodes.start(header, operations.apply(i), TIMEOUT))
            .toList();
    runTasks();
    return started;
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void await(List<CompletableFuture<OperationResponse>> burst) {
    Await.until(
        "the burst is served",
        () -> {
          runTasks();
          return burst.stream().allMatch(CompletableFuture::isDone);
        });
    burst.forEach(CompletableFuture::join);
  }

  private List<String> values(List<CompletableFuture<OperationResponse>> read) {
    await(read);
    return ThreeCrdtNodes.values(read.get(0).join().outcome());
  }
}
