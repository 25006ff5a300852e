package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Answer;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Receipt;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.junit.jupiter.api.function.Executable;

/**
 * A client on one side of a partition, with the connectivity of its colocated node.
 *
 * @param nodes the ids of this side's nodes, against which receipts are checked
 * @param client a client that prefers the colocated node
 */
record Side(Set<String> nodes, CapstanClient client) {
  /** The deadline of requests that are expected to fail. */
  static final Duration SHORT_DEADLINE = Duration.ofSeconds(1);

  private static final RequestOptions OPTIONS =
      RequestOptions.DEFAULT.withReceipt(true).withDeadline(Lab.TIMEOUT);
  private static final Set<Failure> NOT_SERVED =
      Set.of(
          Failure.UNAVAILABLE,
          Failure.NOT_CAUGHT_UP,
          Failure.OUTCOME_UNKNOWN,
          Failure.DEADLINE_EXCEEDED);

  private Keyspace strong(Level level, Duration deadline) {
    return client.keyspace("strong").with(OPTIONS.withLevel(level).withDeadline(deadline));
  }

  private Keyspace eventual(Quorum quorum, Duration deadline) {
    return client
        .keyspace("eventual")
        .with(OPTIONS.withLevel(Level.EVENTUAL).withQuorum(quorum).withDeadline(deadline));
  }

  /** Writes to the STRONG keyspace, and asserts that a leader on this side served the write. */
  void putStrong(String key, String value) {
    Receipt receipt = receipt(strong(Level.STRONG, Lab.TIMEOUT).put(bytes(key), bytes(value)));
    assertTrue(receipt.getByLeader(), receipt::toString);
    assertTrue(nodes.contains(receipt.getServedBy()), receipt::toString);
  }

  /** Reads at level STRONG, and asserts that a majority on this side confirmed the read. */
  Optional<String> getStrong(String key) {
    Answer<Optional<Value>> answer = strong(Level.STRONG, Lab.TIMEOUT).get(bytes(key));
    Receipt receipt = receipt(answer);
    assertTrue(receipt.getLevelGiven() == io.capstan.v1.Level.LEVEL_STRONG, receipt::toString);
    assertTrue(receipt.getReplicasCount() >= 2, receipt::toString);
    assertOnThisSide(receipt);
    return text(answer);
  }

  /** Reads the STRONG keyspace at a weaker level, and asserts that this side served the read. */
  Optional<String> getStrong(String key, Level weaker) {
    Answer<Optional<Value>> answer = strong(weaker, Lab.TIMEOUT).get(bytes(key));
    Receipt receipt = receipt(answer);
    assertTrue(receipt.getLevelGiven() == weaker.kind().proto(), receipt::toString);
    assertOnThisSide(receipt);
    return text(answer);
  }

  /** Writes to the EVENTUAL keyspace, and asserts that only this side's replicas took part. */
  void put(String key, String value, Quorum quorum) {
    assertOnThisSide(receipt(eventual(quorum, Lab.TIMEOUT).put(bytes(key), bytes(value))));
  }

  /** Reads the EVENTUAL keyspace, and asserts that only this side's replicas took part. */
  Optional<String> get(String key, Quorum quorum) {
    Answer<Optional<Value>> answer = eventual(quorum, Lab.TIMEOUT).get(bytes(key));
    assertOnThisSide(receipt(answer));
    return text(answer);
  }

  /** Returns all rows of the EVENTUAL keyspace on this side's node. */
  Map<String, String> rows() {
    return Rows.pages(
            client
                .keyspaceAsync("eventual")
                .with(OPTIONS.withLevel(Level.EVENTUAL).withQuorum(Quorum.ONE)))
        .stream()
        .flatMap(page -> page.rows().stream())
        .collect(Collectors.toMap(row -> text(row.key()), row -> text(row.value())));
  }

  CompletionStage<?> putStrongAsync(String key, String value, Duration deadline) {
    return client
        .keyspaceAsync("strong")
        .with(OPTIONS.withDeadline(deadline))
        .put(bytes(key), bytes(value));
  }

  /** Asserts that a STRONG write is refused or has an unknown outcome. */
  Failure putStrongIsNotServed(String key, String value) {
    return notServed(() -> strong(Level.STRONG, SHORT_DEADLINE).put(bytes(key), bytes(value)));
  }

  /** Asserts that a read of the STRONG keyspace fails at the given level. */
  void getStrongIsNotServed(String key, Level level) {
    var unused = notServed(() -> strong(level, SHORT_DEADLINE).get(bytes(key)));
  }

  /** Asserts that a put fails at a quorum that this side cannot reach. */
  void putIsNotServed(String key, String value, Quorum quorum) {
    var unused = notServed(() -> eventual(quorum, SHORT_DEADLINE).put(bytes(key), bytes(value)));
  }

  /** Asserts that a get fails at a quorum that this side cannot reach. */
  void getIsNotServed(String key, Quorum quorum) {
    var unused = notServed(() -> eventual(quorum, SHORT_DEADLINE).get(bytes(key)));
  }

  private static Failure notServed(Executable request) {
    return notServed(assertThrows(CapstanException.class, request));
  }

  /** Asserts that a partition can cause the failure, and returns its code. */
  static Failure notServed(CapstanException failure) {
    assertTrue(NOT_SERVED.contains(failure.failure()), failure::toString);
    return failure.failure();
  }

  private void assertOnThisSide(Receipt receipt) {
    assertTrue(nodes.contains(receipt.getServedBy()), receipt::toString);
    assertTrue(receipt.getReplicasCount() >= 1, receipt::toString);
    assertTrue(nodes.containsAll(receipt.getReplicasList()), receipt::toString);
  }

  private static Receipt receipt(Answer<?> answer) {
    return answer.receipt().orElseThrow().served();
  }

  private static Optional<String> text(Answer<Optional<Value>> answer) {
    return answer.value().map(value -> text(value.bytes()));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
