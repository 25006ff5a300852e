package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.fake.FakeNode;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.error.Failure;
import io.capstan.v1.CrdtUpdate.Contribute;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.v1.RequestFrame;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the running totals that a client sends for a counter, against scripted nodes. */
@Timeout(120)
class RunningTotalsTest {
  private static final byte[] KEY = bytes("hits");
  private static final Outcome STORED =
      Outcome.newBuilder().setPut(PutResult.getDefaultInstance()).build();

  private final AtomicLong nowMillis =
      new AtomicLong(Instant.parse("2030-01-01T00:00:00Z").toEpochMilli());
  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final ManualTime time = new ManualTime();
  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace rows;
  private AsyncCounters counters;

  private record Received(RequestFrame.Item item, FakeNode.Link link) {
    Put answer(Behaviour behaviour) {
      behaviour.handle(item, link);
      return item.getOperation().getPut();
    }
  }

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    cluster.formatIs(9);
    client =
        time.open(
            cluster
                .client()
                .deadline(Duration.ofMinutes(1))
                .prefer("n1")
                .clock(() -> Instant.ofEpochMilli(nowMillis.get())));
    time.awaitUnary(
        client.admin().createSiblingsKeyspace("s", KeyspaceOptions.getDefaultInstance()));
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always((item, link) -> received.add(new Received(item, link)));
    }
    rows = client.keyspaceAsync("s");
    counters = new AsyncCounters(rows);
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void theNextAdditionIncludesOneWithAnUnknownOutcome() throws Exception {
    Contribute first = add(counters, 1);
    addWithUnknownOutcome(counters, 10);
    Contribute next = add(counters, 0);

    assertEquals(first.getWriter(), next.getWriter());
    assertEquals(11, next.getTotal());
    assertEquals(first.getSequence() + 2, next.getSequence());
  }

  @Test
  void aRefusedAdditionIsNotCounted() throws Exception {
    Contribute first = add(counters, 1);
    CompletionStage<Void> refused = counters.add(KEY, 10);
    received.take().answer(Behaviour.refuse(Failure.LIMIT_EXCEEDED));
    assertEquals(Failure.LIMIT_EXCEEDED, failed(refused).failure());
    Contribute next = add(counters, 100);

    assertEquals(first.getWriter(), next.getWriter());
    assertEquals(101, next.getTotal());
  }

  @Test
  void additionsRenewTheLeaseAndATotalIsAbandonedBeforeItsLeaseEnds() throws Exception {
    Contribute first = add(counters, 1);
    pass(Duration.ofMinutes(29));
    Contribute renewed = add(counters, 10);
    pass(Duration.ofMinutes(30));
    Contribute fresh = add(counters, 100);

    assertEquals(first.getWriter(), renewed.getWriter());
    assertEquals(first.getLeaseUntilMillis(), renewed.getPreviousLeaseUntilMillis());
    assertTrue(nowMillis.get() < renewed.getLeaseUntilMillis());
    assertNotEquals(first.getWriter(), fresh.getWriter());
    assertEquals(100, fresh.getTotal());
    assertEquals(0, fresh.getPreviousLeaseUntilMillis());
  }

  @Test
  void anUnknownOutcomeDoesNotRenewTheLease() throws Exception {
    Contribute first = add(counters, 1);
    pass(Duration.ofMinutes(20));
    addWithUnknownOutcome(counters, 10);
    pass(Duration.ofMinutes(40));
    Contribute fresh = add(counters, 100);

    assertNotEquals(first.getWriter(), fresh.getWriter());
    assertEquals(100, fresh.getTotal());
  }

  @Test
  void additionsThatWaitAreSentTogether() throws Exception {
    CompletionStage<Void> first = counters.add(KEY, 1);
    Received inFlight = received.take();
    CompletionStage<Void> second = counters.add(KEY, 10);
    CompletionStage<Void> third = counters.add(KEY, 100);

    assertEquals(1, store(inFlight).getTotal());
    assertEquals(111, store(received.take()).getTotal());
    done(first);
    done(second);
    done(third);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void additionsThatShareAWriteKeepTheirOwnDeadlines(boolean stored) throws Exception {
    counters = new AsyncCounters(rows.with(rows.options().withDeadline(Duration.ofSeconds(6))));
    CompletionStage<Void> first = counters.add(KEY, 1);
    Received inFlight = received.take();
    CompletionStage<Void> early = counters.add(KEY, 10);
    time.advance(Duration.ofSeconds(5));
    Received hedge = received.take();
    CompletionStage<Void> late = counters.add(KEY, 100);
    assertEquals(store(inFlight), store(hedge));
    done(first);
    Received shared = received.take();

    time.advance(Duration.ofSeconds(1));

    assertEquals(Failure.OUTCOME_UNKNOWN, failed(early).failure());
    if (stored) {
      assertEquals(111, store(shared).getTotal());
      done(late);
    } else {
      shared.answer(Behaviour.refuse(Failure.LIMIT_EXCEEDED));
      assertEquals(Failure.LIMIT_EXCEEDED, failed(late).failure());
    }
    assertEquals(stored ? 111 : 11, add(counters, 0).getTotal());
  }

  @Test
  void anAdditionThatWaitsUntilItsDeadlineIsNotSent() throws Exception {
    CompletionStage<Void> first = counters.add(KEY, 1);
    received.take();
    CompletionStage<Void> waiting = counters.add(KEY, 10);

    time.advance(rows.deadline());

    assertEquals(Failure.OUTCOME_UNKNOWN, failed(first).failure());
    assertEquals(Failure.UNAVAILABLE, failed(waiting).failure());
    assertEquals(1, add(counters, 0).getTotal());
  }

  @Test
  void sessionsUseSeparateTotalsOnlyWhileTheyOverlap() throws Exception {
    CompletionStage<Void> slow = inNewSession().add(KEY, 1);
    Received inFlight = received.take();
    Contribute overlapping = add(inNewSession(), 10);
    Contribute first = store(inFlight);
    done(slow);
    Contribute later = add(inNewSession(), 100);

    assertNotEquals(first.getWriter(), overlapping.getWriter());
    assertEquals(10, overlapping.getTotal());
    assertEquals(first.getWriter(), later.getWriter());
    assertEquals(101, later.getTotal());
  }

  @Test
  void anUnknownAdditionStaysWithItsSession() throws Exception {
    addWithUnknownOutcome(counters, 1);

    assertEquals(10, add(inNewSession(), 10).getTotal());
    assertEquals(101, add(counters, 100).getTotal());
  }

  @Test
  void afterTheUpgradeAPartRowIsSettledAndThenLeftAlone() throws Exception {
    changeFormat(8);
    Put part = put(counters, 1);
    addWithUnknownOutcome(counters, 10);
    changeFormat(9);
    Put settled = put(counters, 100);

    assertFalse(part.hasCrdt());
    assertEquals(part.getKey(), settled.getKey());
    assertEquals("111", settled.getValue().toStringUtf8());
    assertEquals(1000, add(counters, 1000).getTotal());
  }

  private void changeFormat(int format) throws Exception {
    cluster.formatIs(format);
    // A change of keyspaces makes the client refresh its view.
    var unused =
        done(
            client
                .admin()
                .createSiblingsKeyspace("s" + format, KeyspaceOptions.getDefaultInstance()));
    assertEquals(format, done(client.cluster()).toProto().getFormat());
  }

  private AsyncCounters inNewSession() {
    return new AsyncCounters(rows.in(client.newSession()));
  }

  private void pass(Duration time) {
    nowMillis.addAndGet(time.toMillis());
  }

  private static Contribute store(Received request) {
    return request.answer(Behaviour.answer(STORED)).getCrdt().getContribute();
  }

  private Contribute add(AsyncCounters through, long delta) throws Exception {
    Put put = put(through, delta);
    assertTrue(put.getCrdt().hasContribute());
    return put.getCrdt().getContribute();
  }

  private Put put(AsyncCounters through, long delta) throws Exception {
    CompletionStage<Void> added = through.add(KEY, delta);
    Put put = received.take().answer(Behaviour.answer(STORED));
    done(added);
    return put;
  }

  /** The first attempt may have been applied, and its retry is refused. */
  private void addWithUnknownOutcome(AsyncCounters through, long delta) throws Exception {
    CompletionStage<Void> added = through.add(KEY, delta);
    received.take().answer(Behaviour.breakStream());
    received.take().answer(Behaviour.refuse(Failure.LIMIT_EXCEEDED));
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(added).failure());
  }
}
