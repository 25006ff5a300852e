package io.capstan.client.transaction;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.Bounds;
import io.capstan.client.ScanRange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Delete;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Put;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Random transactions, beside random changes by others. One that passes validation must equal the
 * execution of its calls, one by one, on the rows at its commit.
 */
final class TransactionBufferTest {
  private static final List<String> KEYS = List.of("a", "a\0", "aa", "ab", "b", "ba", "bb", "c");

  @Test
  void aValidTransactionEqualsItsSerialExecution() {
    Map<String, Integer> outcomes = new TreeMap<>();
    for (int seed = 0; seed < 10_000; seed++) {
      try {
        outcomes.merge(new Trial(seed).run(seed % 2 == 0), 1, Integer::sum);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertEquals(4, outcomes.values().stream().filter(count -> count > 200).count(), "" + outcomes);
  }

  @Test
  void aLimitedScanIsValidatedUpToItsLastRow() {
    for (boolean reverse : List.of(false, true)) {
      for (String changed : KEYS) {
        Trial trial = new Trial(0);
        trial.store(reverse ? "a" : "c");
        TransactionKey own = new TransactionKey("k", copyFromUtf8("ab"));
        trial.buffer.write(own, row -> row.increment(bounded(1, Bounds.NONE, 0)));
        assertEquals(1, trial.scan(ScanRange.all().reverse(reverse).limit(1)).size());
        trial.store(changed);
        assertEquals(
            reverse ? changed.compareTo("ab") < 0 : changed.compareTo("ab") > 0,
            trial.isValid(),
            changed);
      }
    }
  }

  @Test
  void incrementsOfAnUnreadRowBecomeOneStep() {
    TransactionBuffer buffer = new TransactionBuffer(0);
    TransactionKey key = new TransactionKey("k", copyFromUtf8("a"));
    buffer.write(key, row -> row.increment(bounded(-5, Bounds.atLeast(0), 7)));
    buffer.write(key, row -> row.increment(bounded(3, Bounds.atMost(9), 8)));
    assertEquals(List.of(bounded(-2, Bounds.between(3, 9), 7).toStep(key)), buffer.commitSteps());
  }

  private static BufferedIncrement bounded(long delta, Bounds bounds, long ttlMillis) {
    return new BufferedIncrement(
        delta,
        bounds.min(),
        bounds.max(),
        ttlMillis,
        (key, value, increment) -> CapstanException.of(Failure.OUT_OF_BOUNDS, key.describe()));
  }

  private static KeyRange keys(ScanRange range) {
    return KeyRanges.of(range.prefix(), range.start(), range.end());
  }

  private static RangeQuery query(ScanRange range) {
    return new RangeQuery(
        TransactionRange.of("k", range.prefix(), keys(range)),
        range.limit(),
        range.pageRows(),
        range.keysOnly(),
        range.reverse(),
        null);
  }

  private static final class Trial {
    final TransactionBuffer buffer = new TransactionBuffer(ModelRows.NOW_MILLIS);
    private final ModelRows stored = new ModelRows();
    private final Random random;

    /** Each call's serial execution, which checks its result. False is a failed increment. */
    private final List<Predicate<ModelRows>> calls = new ArrayList<>();

    /** The rows before each change. An index is the number of that snapshot. */
    private final List<ModelRows> snapshots = new ArrayList<>();

    Trial(int seed) {
      random = new Random(seed);
    }

    String run(boolean contended) {
      IntStream.range(0, 8).forEach(i -> change());
      List<Transact.Step> steps = null;
      try {
        for (int i = random.nextInt(1, 10); i > 0; i--) {
          call();
          if (contended && random.nextInt(3) == 0) {
            change();
          }
        }
        fetch(buffer.missingForCommit());
        steps = buffer.commitSteps();
      } catch (CapstanException e) {
        assertTrue(TransactionAttempt.isFailedIncrement(e));
      }
      if (steps == null ? !isValid() : !steps.stream().allMatch(stored::holds)) {
        assertTrue(contended);
        assertTrue(!buffer.reads().isOneSnapshot() || snapshots.stream().anyMatch(this::isValidIn));
        return "conflict";
      }
      return commit(steps);
    }

    private String commit(@Nullable List<Transact.Step> steps) {
      ModelRows serial = stored.copy();
      boolean succeeds = calls.stream().allMatch(call -> call.test(serial));
      assertEquals(succeeds, steps != null && steps.stream().allMatch(stored::apply));
      if (steps == null || !succeeds) {
        return steps == null ? "refused by the client" : "refused by the shard";
      }
      assertEquals(serial.rows, stored.rows);
      Set<TransactionKey> named = new HashSet<>();
      assertTrue(
          steps.stream()
              .allMatch(step -> step.hasCheckRange() || named.add(TransactionKey.of(step))));
      return "committed";
    }

    boolean isValid() {
      return isValidIn(stored);
    }

    private boolean isValidIn(ModelRows rows) {
      return buffer.reads().checks().stream().allMatch(rows::holds);
    }

    private void call() {
      TransactionKey key = new TransactionKey("k", copyFromUtf8(anyKey()));
      switch (random.nextInt(8)) {
        case 0, 1 -> get(key, random.nextBoolean());
        case 2, 3 -> scanAnyRange();
        case 4 -> {
          Put put =
              Put.newBuilder()
                  .setKey(key.bytes())
                  .setValue(anyValue())
                  .setTtlMillis(random.nextInt(3))
                  .setKeepExpiry(random.nextBoolean())
                  .build();
          buffer.write(key, row -> row.put(put));
          calls.add(rows -> rows.apply(key.newStep().setPut(put).build()));
        }
        case 5 -> {
          buffer.write(key, BufferedWrite::delete);
          calls.add(rows ->
              rows.apply(key.newStep().setDelete(Delete.newBuilder().setKey(key.bytes())).build()));
        }
        default -> IntStream.range(0, random.nextInt(1, 4)).forEach(i -> increment(key));
      }
    }

    private void increment(TransactionKey key) {
      long min = random.nextInt(3) == 0 ? random.nextInt(-6, 1) : Long.MIN_VALUE;
      long max = random.nextInt(3) == 0 ? random.nextInt(0, 7) : Long.MAX_VALUE;
      var add = bounded(anyNumber(), new Bounds(min, max), random.nextInt(3));
      buffer.write(key, row -> row.increment(add));
      calls.add(rows -> rows.increment(key.bytes(), add.delta(), min, max, add.ttlMillis()));
    }

    private void get(TransactionKey key, boolean withExpiry) {
      List<BufferedWrite> wanted = List.of(buffer.writeOf(key));
      fetch(buffer.missing(wanted, withExpiry));
      UnaryOperator<GetResult> shown =
          row -> withExpiry ? row : row.toBuilder().clearExpiresAtMillis().build();
      expect(
          shown.apply(buffer.read(wanted, withExpiry).get(0)),
          rows -> shown.apply(rows.get(key.bytes())));
    }

    private void scanAnyRange() {
      ScanRange range =
          ScanRange.prefix(anyBound())
              .from(anyBound())
              .to(anyBound())
              .limit(random.nextInt(4))
              .reverse(random.nextBoolean());
      List<ScanResult.Row> seen = scan(range);
      for (ScanResult.Row row : seen) {
        TransactionKey key = new TransactionKey("k", row.getKey());
        assertEquals(List.of(), buffer.missing(List.of(buffer.writeOf(key)), true));
      }
      assertNull(buffer.scan(query(range)).advance(), "a repeated scan fetches nothing");
      expect(
          seen,
          rows ->
              rows.scan(keys(range), range.reverse()).stream()
                  .limit(range.limit() == 0 ? KEYS.size() : range.limit())
                  .toList());
    }

    List<ScanResult.Row> scan(ScanRange range) {
      TransactionScan scan = buffer.scan(query(range));
      for (Transact.Step step = scan.advance(); step != null; step = scan.advance()) {
        scan.add(stored.page(step.getScan(), random.nextInt(1, 5)), snapshots.size());
      }
      return scan.rows();
    }

    private void expect(Object seen, Function<ModelRows, Object> serial) {
      calls.add(rows -> {
        assertEquals(serial.apply(rows), seen);
        return true;
      });
    }

    private void fetch(List<TransactionKey> keys) {
      keys.forEach(key -> buffer.reads().add(key, stored.get(key.bytes()), snapshots.size()));
    }

    private void change() {
      String key = anyKey();
      store(key);
      if (random.nextInt(3) == 0) {
        stored.rows.remove(copyFromUtf8(key));
      }
    }

    void store(String key) {
      snapshots.add(stored.copy());
      stored.rows.put(
          copyFromUtf8(key),
          GetResult.newBuilder()
              .setFound(true)
              .setValue(anyValue())
              .setVersion(copyFromUtf8("v" + snapshots.size()))
              .setExpiresAtMillis(5000L * random.nextInt(2))
              .build());
    }

    private String anyKey() {
      return KEYS.get(random.nextInt(KEYS.size()));
    }

    private byte[] anyBound() {
      return (random.nextInt(3) == 0 ? anyKey() : "").getBytes(UTF_8);
    }

    private ByteString anyValue() {
      return copyFromUtf8(random.nextInt(30) == 0 ? "text" : "" + anyNumber());
    }

    private long anyNumber() {
      // The sum wraps around, so it is near either end of the range.
      return random.nextInt(-3, 4) + (random.nextInt(12) == 0 ? Long.MAX_VALUE : 0);
    }
  }
}
