package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestFrame;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the stamps of writes and their retries in an EVENTUAL keyspace. */
final class StampedWritesTest {
  private static final long NOW = 1_000_000_000_000L;
  private static final long HOUR = 3_600_000;

  private final AtomicLong clockError = new AtomicLong();
  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client =
        cluster
            .client()
            .prefer("n1")
            .clock(() -> Instant.ofEpochMilli(NOW + clockError.get()))
            .build();
    done(
        client
            .admin()
            .createKeyspace("e", Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
    keyspace = client.keyspaceAsync("e");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  /** Returns the stamps of all received operations, ordered by node. */
  private List<Stamp> received() throws Exception {
    List<Stamp> stamps = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      for (int count = cluster.node(number).receivedCount(); count > 0; count--) {
        OperationHeader header = cluster.node(number).received().getHeader();
        assertFalse(header.hasRequestId(), "a stamped write has no request id");
        stamps.add((Stamp) Version.parse(header.getStamp().toByteArray()));
      }
    }
    return stamps;
  }

  @Test
  void aWriteWhoseStreamBreaksIsRetriedElsewhereWithTheSameStamp() throws Exception {
    cluster.node(1).next(Behaviour.applyThenBreakStream());
    done(keyspace.put(bytes("a"), bytes("1")));
    assertEquals(1, cluster.node(1).receivedCount());
    List<Stamp> stamps = received();
    assertEquals(2, stamps.size());
    assertEquals(stamps.get(0), stamps.get(1));
    assertEquals(1, cluster.index(), "the write is applied once");
  }

  @Test
  void aClockSkewRefusalIsRetriedWithTheSameStamp() throws Exception {
    cluster.node(1).next(Behaviour.refuse(Failure.CLOCK_SKEW));
    done(keyspace.put(bytes("a"), bytes("1")));
    List<Stamp> stamps = received();
    assertEquals(2, stamps.size());
    assertEquals(stamps.get(0), stamps.get(1));
  }

  @Test
  void eachWriteHasALaterStampThanTheOneBefore() throws Exception {
    for (int i = 0; i < 50; i++) {
      done(keyspace.put(bytes("a"), bytes("1")));
    }
    List<Stamp> stamps = received();
    assertEquals(50, stamps.size());
    for (int i = 1; i < stamps.size(); i++) {
      assertTrue(stamps.get(i).compareTo(stamps.get(i - 1)) > 0, stamps::toString);
    }
  }

  @Test
  void anUnknownWriteCannotBeRetriedOnceItsStampIsTooOld() throws Exception {
    cluster.node(1).next(Behaviour.applyThenBreakStream());
    cluster.node(2).always(Behaviour.refuse(Failure.STAMP_TOO_OLD));
    cluster.node(3).always(Behaviour.refuse(Failure.STAMP_TOO_OLD));
    CapstanException failure = failed(keyspace.put(bytes("a"), bytes("1")));
    assertEquals(Failure.OUTCOME_UNKNOWN, failure.failure());
    assertTrue(UnknownWrite.of(failure).isEmpty());
    assertEquals(2, received().size());
  }

  @Test
  void anUnknownWriteIsRetriedWithTheStampItHad() throws Exception {
    cluster.node(1).next(Behaviour.applyThenBreakStream());
    cluster.node(2).always(Behaviour.refuse(Failure.DISK_FULL));
    cluster.node(3).always(Behaviour.refuse(Failure.DISK_FULL));
    CapstanException failure = failed(keyspace.put(bytes("a"), bytes("1")));
    assertEquals(Failure.OUTCOME_UNKNOWN, failure.failure());
    cluster.node(2).always(Behaviour.honest());
    cluster.node(3).always(Behaviour.honest());
    done(keyspace.retry(UnknownWrite.of(failure).orElseThrow()));
    List<Stamp> stamps = received();
    assertEquals(3, stamps.size());
    assertEquals(1, stamps.stream().distinct().count());
    assertEquals(1, cluster.index(), "the retry is deduplicated");
  }

  private static Stamp stampOf(RequestFrame.Item item) {
    return (Stamp) Version.parse(item.getHeader().getStamp().toByteArray());
  }

  /** Makes all nodes check stamps against {@link #NOW}. Returns the stamps that they accept. */
  private List<Stamp> checkStamps() {
    List<Stamp> accepted = Collections.synchronizedList(new ArrayList<>());
    for (int number = 1; number <= 3; number++) {
      cluster
          .node(number)
          .always((item, link) -> {
            long ahead = stampOf(item).time().millis() - NOW;
            if (ahead > 5_000 || ahead < -35_000) {
              Behaviour.refuse(ahead > 0 ? Failure.CLOCK_SKEW : Failure.STAMP_TOO_OLD)
                  .handle(item, link);
            } else {
              accepted.add(stampOf(item));
              Behaviour.honest().handle(item, link);
            }
          });
    }
    return accepted;
  }

  /** Scripts a write that n1 rejects for its stamp and that n2 then ends with a final error. */
  private void rejectOnce(Behaviour first) {
    cluster.node(1).next(first);
    cluster.node(2).always(Behaviour.refuse(Failure.DISK_FULL));
    cluster.node(3).always(Behaviour.refuse(Failure.DISK_FULL));
  }

  private Session sessionAt(long millis) {
    Session session = client.newSession();
    Stamp stamp = new Stamp(HybridTime.ofMillis(millis), 1, 2, 3);
    session.merge(SessionToken.empty(SessionToken.fingerprint("fake")).withTime(stamp));
    return session;
  }

  @Test
  void theFirstAttemptAfterAClockCorrectionHasTheCorrectTime() throws Exception {
    clockError.set(HOUR);
    rejectOnce(Behaviour.refuse(Failure.CLOCK_SKEW));
    assertEquals(Failure.DISK_FULL, failed(keyspace.put(bytes("a"), bytes("1"))).failure());
    int before = attempts();

    clockError.set(0);
    List<Stamp> accepted = checkStamps();
    done(keyspace.put(bytes("a"), bytes("2")));
    assertEquals(NOW, accepted.get(0).time().millis());
    assertEquals(before + 1, attempts());
  }

  private int attempts() {
    return cluster.node(1).receivedCount()
        + cluster.node(2).receivedCount()
        + cluster.node(3).receivedCount();
  }

  @Test
  void aWriteSucceedsAfterAFutureStampThatNoNodeRejected() throws Exception {
    clockError.set(HOUR);
    rejectOnce(Behaviour.applyThenBreakStream());
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(keyspace.put(bytes("a"), bytes("1"))).failure());

    clockError.set(0);
    List<Stamp> accepted = checkStamps();
    done(keyspace.put(bytes("a"), bytes("2")));
    assertEquals(NOW, accepted.get(0).time().millis());
  }

  @Test
  void aWriteThatMayHaveBeenAppliedKeepsItsFutureStamp() throws Exception {
    clockError.set(HOUR);
    checkStamps();
    cluster
        .node(1)
        .next((item, link) -> {
          clockError.set(0);
          Behaviour.applyThenBreakStream().handle(item, link);
        });
    cluster.node(2).next(Behaviour.refuse(Failure.CLOCK_SKEW));
    cluster.node(2).next(Behaviour.refuse(Failure.DISK_FULL)); // ends the second round
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(keyspace.put(bytes("a"), bytes("1"))).failure());
    assertEquals(1, received().stream().distinct().count());

    List<Stamp> accepted = checkStamps();
    done(keyspace.put(bytes("a"), bytes("2")));
    assertEquals(NOW, accepted.get(0).time().millis());
  }

  @Test
  void acceptedWritesOfAllSessionsStayOrderedWhenTheClockStepsBack() throws Exception {
    List<Stamp> accepted = checkStamps();
    done(keyspace.in(sessionAt(NOW + 4_000)).put(bytes("a"), bytes("1")));
    for (long error : new long[] {0, -20_000, -HOUR, 0}) {
      clockError.set(error);
      done(keyspace.in(client.newSession()).put(bytes("a"), bytes("1")));
    }
    assertEquals(5, accepted.stream().distinct().count());
    assertEquals(accepted.stream().sorted().toList(), accepted);
  }

  @Test
  void aFutureStampInOneSessionDoesNotAffectAnother() throws Exception {
    rejectOnce(Behaviour.refuse(Failure.CLOCK_SKEW));
    failed(keyspace.in(sessionAt(NOW + HOUR)).put(bytes("a"), bytes("1")));
    assertTrue(received().stream().allMatch(stamp -> stamp.time().millis() == NOW + HOUR));

    List<Stamp> accepted = checkStamps();
    done(keyspace.put(bytes("a"), bytes("2")));
    assertEquals(NOW, accepted.get(0).time().millis());
  }
}
