package io.capstan.jepsen.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.shrink.Shrink;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionWorkloadTest {
  private static final Bounds BOUNDS = Bounds.defaults(() -> 0);
  private final List<Event> events = new ArrayList<>();

  @ParameterizedTest
  @CsvSource({
    "OK, 1, read-eventual, [], READ_COMMITTED, VALID",
    "INFO, 1, read-eventual, [1], READ_COMMITTED, VALID",
    "FAIL, 1, read-eventual, [1], READ_COMMITTED, INVALID",
    "FAIL, 1, read-bounded, [1], READ_COMMITTED, INVALID",
    "OK, 1, read-get, [1], READ_COMMITTED, UNKNOWN",
    "OK, 0, read-session, [1], READ_YOUR_WRITES, VALID",
    "OK, 0, read-session, [], READ_YOUR_WRITES, INVALID",
    "OK, 1, read-session, [], READ_YOUR_WRITES, UNKNOWN",
    "OK, 1, read-get, [], STRICT_SERIALIZABLE, INVALID",
    "OK, 1, read-batch, [], STRICT_SERIALIZABLE, INVALID",
    "OK, 1, read-batch, [1], STRICT_SERIALIZABLE, UNKNOWN",
  })
  void aReadIsJudgedAtItsLevel(
      Event.Type write,
      int reader,
      String read,
      String list,
      Guarantee guarantee,
      Verdict.Kind expected) {
    add(write, 0, "txn", "[[append a0 1] [append b0 2]]");
    add(Event.Type.OK, reader, read, "[[r a0 " + list + "]]");
    assertEquals(expected, lists(History.recorded(events), guarantee));
  }

  @Test
  void anIndeterminateWriteThatAWeakReadSawMustPersist() {
    add(Event.Type.INFO, 0, "txn", "[[append a0 1]]");
    add(Event.Type.OK, 1, "read-eventual", "[[r a0 [1]]]");
    add(Event.Type.OK, 2, "read-txn", "[[r a0 []]]");
    assertEquals(Verdict.Kind.INVALID, lists(History.recorded(events), Guarantee.READ_COMMITTED));
  }

  @Test
  void aBankIsValidOnlyWithEnoughCommitsAcrossShards() {
    add(Event.Type.OK, 0, "read-accounts", "{a0 100, b0 20}");
    for (int i = 0; i < TransactionJudge.CROSS_SHARD_MIN; i++) {
      assertEquals(Verdict.Kind.UNKNOWN, bank());
      add(Event.Type.OK, 0, "transfer", "[a0 b0 1]");
    }
    assertEquals(Verdict.Kind.VALID, bank());
    add(Event.Type.OK, 0, "read-accounts", "{a0 50, b0 69}");
    assertEquals(Verdict.Kind.INVALID, bank());
  }

  @Test
  void shrinkingKeepsTheWritersOfWhatWasRead() {
    add(Event.Type.OK, 0, "txn", "[[append a1 9]]");
    add(Event.Type.OK, 0, "txn", "[[append a0 1] [append b0 2]]");
    add(Event.Type.OK, 1, "read-get", "[[r a1 [9]]]");
    add(Event.Type.OK, 1, "txn", "[[r a0 [1]] [r b0 []]]");
    Shrink.Witness witness =
        Shrink.of(
            History.recorded(events),
            part -> lists(part, Guarantee.STRICT_SERIALIZABLE) == Verdict.Kind.INVALID,
            100);
    assertEquals(Stream.of(2, 3, 6, 7).map(events::get).toList(), witness.history().events());
  }

  private Verdict.Kind bank() {
    return TransactionJudge.judgeBanks(History.recorded(events))
        .verdict(Guarantee.CONSTANT_TOTAL)
        .orElseThrow()
        .kind();
  }

  private static Verdict.Kind lists(History history, Guarantee guarantee) {
    return TransactionJudge.judgeLists(history, BOUNDS).verdict(guarantee).orElseThrow().kind();
  }

  private void add(Event.Type outcome, int process, String operation, String value) {
    Event invoke = new Event(Event.Type.INVOKE, process, 0, "", "strong", operation, "k", value);
    events.add(invoke);
    events.add(
        invoke
            .end(outcome, 0, value)
            .answeredBy("", operation.startsWith("read") ? "" : TransactionRequests.CROSS_SHARD));
  }
}
