package io.capstan.server.coordinator.eventual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StalenessChecksTest {
  private static final long BEGAN = 1_000_000;
  private static final ReplicaKey KEY = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k"));

  private final MembershipView view = new MembershipView();
  private long nowNanos;
  private final List<String> compared = new ArrayList<>();
  private final ClockSkew skew =
      new ClockSkew(
          new PeerClocks(
              List::of,
              node -> CompletableFuture.completedFuture(BEGAN),
              () -> Instant.ofEpochMilli(BEGAN),
              () -> 0L,
              new ManualScheduler()),
          Duration.ofSeconds(5),
          Duration.ofSeconds(30));
  private final StalenessChecks checks =
      new StalenessChecks(
          new Placements(view, Runnable::run),
          new Replicas(),
          skew,
          () -> nowNanos,
          Runnable::run,
          10);

  /** The merged result of all replicas, or empty if one of them does not respond. */
  private Optional<ReadResult> latest = Optional.empty();

  private final class Replicas implements SliceQuorums {
    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key,
        QuorumRule needed,
        QuorumRule settled,
        SessionFloor floor,
        long deadlineNanos) {
      assertEquals(KEY, key);
      assertEquals(needed.replicas().size(), needed.size());
      return latest
          .map(CompletableFuture::completedFuture)
          .orElseGet(() ->
              CompletableFuture.failedFuture(
                  CapstanException.of(Failure.UNAVAILABLE, "as scripted")));
    }

    @Override
    public CompletionStage<WriteResult> write(
        ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
      throw new AssertionError("a check writes nothing");
    }

    @Override
    public CompletionStage<Map<String, RowPage>> pages(
        PageRequest request, Collection<QuorumRule> needs, long deadlineNanos) {
      throw new AssertionError("a check reads one row");
    }
  }

  @BeforeEach
  void begin() {
    view.advance(new OneNode().metadata);
    checks.setListener((keyspace, staleMillis) -> compared.add(keyspace + " " + staleMillis));
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private void replicasHave(@Nullable Row row) {
    latest =
        Optional.of(
            new ReadResult(Optional.ofNullable(row), Set.of("n1", "n2"), Set.of("n1", "n2"), true));
  }

  private void compare(@Nullable Stamp shown) {
    checks.compare(new StalenessChecks.Shown("orders", KEY, shown, BEGAN), 100);
  }

  @Test
  void stalenessIsTheAgeOfTheMissedWrite() {
    replicasHave(Row.of(stamp(BEGAN - 250), ByteString.EMPTY));
    compare(stamp(BEGAN - 250));
    compare(stamp(BEGAN - 9_000));
    compare(null);
    assertEquals(List.of("orders 0", "orders 250", "orders 250"), compared);
  }

  @Test
  void aSampleIsDiscardedIfTheRowWasWrittenAfterTheGet() {
    replicasHave(Row.of(stamp(BEGAN + 1), ByteString.EMPTY));
    compare(stamp(BEGAN - 9_000));
    assertEquals(List.of(), compared);
  }

  @Test
  void aMissOnADeletedOrAbsentRowIsNotStale() {
    replicasHave(Row.tombstone(stamp(BEGAN - 250)));
    compare(null);
    replicasHave(null);
    compare(null);
    assertEquals(List.of("orders 0", "orders 0"), compared);
  }

  @Test
  void checksAreDeferredWhileAReplicaIsUnavailable() {
    compare(stamp(BEGAN - 9_000));
    compare(stamp(BEGAN - 9_000));
    assertEquals(List.of(), compared);
    replicasHave(Row.of(stamp(BEGAN - 250), ByteString.EMPTY));
    compare(stamp(BEGAN - 250));
    compare(stamp(BEGAN - 250));
    assertEquals(List.of("orders 0", "orders 250", "orders 0", "orders 250"), compared);
  }

  @Test
  void checksAreRateLimitedByCountAndSize() {
    assertEquals(OptionalLong.of(BEGAN), checks.begin());
    assertEquals(OptionalLong.empty(), checks.begin());
    nowNanos += Duration.ofMillis(100).toNanos();
    assertTrue(checks.begin().isPresent());
    assertTrue(checks.begin().isEmpty());
    checks.compare(new StalenessChecks.Shown("orders", KEY, null, BEGAN), 1 << 20);
    nowNanos += Duration.ofMillis(1_600).toNanos();
    assertTrue(checks.begin().isEmpty(), "a megabyte is as much work as many small rows");
    nowNanos += Duration.ofMillis(100).toNanos();
    assertTrue(checks.begin().isPresent());
  }
}
