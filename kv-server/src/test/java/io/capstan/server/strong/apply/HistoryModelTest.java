package io.capstan.server.strong.apply;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.history.RangeReads;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Range;
import io.capstan.v1.Retention;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Comparison of a replica with {@link HistoryModel} under random requests. */
class HistoryModelTest {
  private static final List<String> KEYS = List.of("a", "a\0", "a\0\1", "a\1", "ab", "b", "c");

  @Test
  void aReplicaAgreesWithTheModel() {
    compareWithTheModel(6);
  }

  @Test
  @Tag("slow")
  void aReplicaAgreesWithTheModelForManySeeds() {
    compareWithTheModel(60);
  }

  @Test
  void everyRevisionOfAHotKeyIsReadableWithFewIndexRecordsThatCompactionRemoves() {
    var real = new HistoryReplica(Retention.getDefaultInstance());
    var put = HistoryWrite.newBuilder();
    put.getTransactionBuilder().addThenBuilder().getPutBuilder().setKey(copyFromUtf8("a"));
    for (int writes = 0; writes < 40; writes++) {
      real.format3 = writes >= 4;
      real.write(put);
    }

    assertEquals(4 + 4, indexRecords(real));
    assertEquals(List.of(), real.rows(KeyRanges.ALL, 1, 0));
    for (long revision = 2; revision <= 41; revision++) {
      assertEquals(revision, real.rows(KeyRanges.ALL, revision, 0).get(0).getModified());
    }
    real.write(HistoryWrite.newBuilder().setCompact(38));
    assertEquals(0, indexRecords(real));
    assertEquals(38, real.rows(KeyRanges.ALL, 38, 0).get(0).getModified());
  }

  private static long indexRecords(HistoryReplica real) {
    return real.read(view -> {
      var index =
          view.records().scan(copyFromUtf8("\4"), copyFromUtf8("\5"), 100, ChangeRecord.parser());
      return StreamSupport.stream(index.spliterator(), false).count();
    });
  }

  private static void compareWithTheModel(int seeds) {
    long compacted = 0;
    for (long seed = 1; seed <= seeds; seed++) {
      Run run = new Run(seed);
      for (int entry = 0; entry < 80; entry++) {
        run.real.format3 = entry >= 15;
        run.entry();
        run.check();
      }
      compacted += run.real.head().getCompacted();
    }
    assertTrue(compacted > 0, "no history was trimmed");
  }

  private static final class Run {
    private final String name;
    private final RandomGenerator random;
    private final HistoryModel model = new HistoryModel();
    private final HistoryReplica real =
        new HistoryReplica(Retention.newBuilder().setRevisions(20).build());

    Run(long seed) {
      name = "seed " + seed;
      random = Randoms.seeded(seed);
    }

    void entry() {
      if (random.nextInt(10) == 0) {
        real.restart();
      }
      real.nowMillis += random.nextInt(2_000);
      model.tick(real.nowMillis);
      List<HistoryWrite.Builder> writes =
          Stream.generate(this::write).limit(random.nextInt(5)).toList();
      List<WriteOutcome> outcomes =
          real.apply(writes.stream().map(real::command).toArray(Command[]::new));
      for (int i = 0; i < writes.size(); i++) {
        compare(writes.get(i).build(), outcomes.get(i));
      }
    }

    private void compare(HistoryWrite write, WriteOutcome outcome) {
      try {
        switch (write.getKindCase()) {
          case GRANT -> model.grant(write.getGrant().getId(), write.getGrant().getTtlMillis());
          case KEEP_ALIVE -> model.keepAlive(write.getKeepAlive());
          case REVOKE -> model.revoke(write.getRevoke());
          default -> {
            var expected = model.transact(write.getTransaction());
            assertEquals("", outcome.getMessage(), name);
            assertEquals(
                expected,
                real.read(view ->
                    TransactionResults.withRows(
                        write.getTransaction(), outcome.getHistory(), view)),
                name);
          }
        }
        assertEquals(model.revision(), outcome.getHistory().getRevision(), name);
      } catch (CapstanException refusal) {
        assertEquals(refusal.failure().proto(), outcome.getError(), name);
      }
    }

    void check() {
      assertEquals(model.revision(), real.head().getRevision(), name);
      long revision =
          random.nextLong(Math.max(1, real.head().getCompacted()), model.revision() + 1);
      KeyRange keys = keys();
      assertEquals(model.rows(keys, revision), real.rows(keys, revision, random.nextInt(3)), name);
      assertEquals(
          model.changes.stream()
              .filter(change ->
                  change.getRevision() >= revision && KeyRanges.contains(keys, change.getKey()))
              .toList(),
          real.changes(keys, revision),
          name);
      assertEquals(
          model.rows(KeyRanges.ALL, model.revision()).stream()
              .map(RowRevision::getValue)
              .map(ByteString::toStringUtf8)
              .toList(),
          KEYS.stream().map(real.replica::get).filter(Objects::nonNull).toList(),
          name + ": the plain rows");
      KEYS.forEach(this::checkLookup);
    }

    private void checkLookup(String key) {
      Range range = Range.newBuilder().setKeys(KeyRanges.one(copyFromUtf8(key))).build();
      assertEquals(
          model.rows(range.getKeys(), model.revision()),
          real.replica.rows.lookUp(KEYSPACE, view -> RangeReads.page(view, range)).getRowsList(),
          name);
    }

    private HistoryWrite.Builder write() {
      HistoryWrite.Builder write = HistoryWrite.newBuilder();
      switch (random.nextInt(12)) {
        case 0, 1 -> write.getGrantBuilder().setId(lease()).setTtlMillis(random.nextInt(1, 20_000));
        case 2 -> write.setKeepAlive(lease());
        case 3 -> write.setRevoke(lease());
        default -> write.setTransaction(transaction(2));
      }
      return write;
    }

    private Transaction transaction(int depth) {
      return Transaction.newBuilder()
          .addAllComparisons(Stream.generate(this::comparison).limit(random.nextInt(2)).toList())
          .addAllThen(Stream.generate(() -> step(depth)).limit(random.nextInt(4)).toList())
          .addAllOtherwise(Stream.generate(() -> step(depth)).limit(random.nextInt(3)).toList())
          .build();
    }

    private Comparison comparison() {
      Comparison.Builder comparison =
          Comparison.newBuilder().setKeys(keys()).setRelationValue(random.nextInt(1, 5));
      long revision = random.nextLong(model.revision() + 1);
      return (switch (random.nextInt(5)) {
            case 0 -> comparison.setValue(value());
            case 1 -> comparison.setCreated(revision);
            case 2 -> comparison.setModified(revision);
            case 3 -> comparison.setWrites(random.nextInt(3));
            default -> comparison.setLease(random.nextInt(3));
          })
          .build();
    }

    private Transaction.Step step(int depth) {
      Transaction.Step.Builder step = Transaction.Step.newBuilder();
      switch (random.nextInt(depth == 0 ? 9 : 10)) {
        case 0, 1 -> step.getRangeBuilder().setKeys(keys());
        case 2 -> step.getDeleteBuilder().setKeys(keys()).setWantBefore(true);
        case 3 -> step.getPutBuilder().setKey(key()).setKeepValue(true).setWantBefore(true);
        case 4 ->
            step.getPutBuilder()
                .setKey(key())
                .setValue(value())
                .setKeepLease(true)
                .setWantBefore(true);
        case 5, 6 ->
            step.getPutBuilder()
                .setKey(key())
                .setValue(value())
                .setLease(lease())
                .setWantBefore(true);
        case 7, 8 -> step.getPutBuilder().setKey(key()).setValue(value()).setWantBefore(true);
        default -> step.setNested(transaction(depth - 1));
      }
      return step.build();
    }

    private KeyRange keys() {
      return switch (random.nextInt(4)) {
        case 0 -> KeyRanges.one(key());
        case 1 -> KeyRanges.prefix(key());
        case 2 -> KeyRange.newBuilder().setStart(key()).setEnd(key()).build();
        default -> KeyRanges.ALL;
      };
    }

    private ByteString key() {
      return copyFromUtf8(KEYS.get(random.nextInt(KEYS.size())));
    }

    private ByteString value() {
      return copyFromUtf8("v" + random.nextInt(4));
    }

    private long lease() {
      return random.nextInt(1, 4);
    }
  }
}
