package io.capstan.server.cluster.usage;

import static io.capstan.server.cluster.usage.StoredKeyspaces.EVENTUAL;
import static io.capstan.server.cluster.usage.StoredKeyspaces.STRONG;
import static io.capstan.server.cluster.usage.StoredKeyspaces.VERSION;
import static io.capstan.server.cluster.usage.StoredKeyspaces.zeros;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SlicesSize;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Samples of awkward keyspaces. The surveys may count nothing, so that small keyspaces suffice. */
class SizeSurveyTest {
  private static final SizeSurvey.Limits SAMPLING = new SizeSurvey.Limits(0, 256 << 20, 24);
  private static final long NOW = 1000;

  private final Random random = new Random(1);
  private StoredKeyspaces stored;

  @BeforeEach
  void open(@TempDir Path directory) {
    stored = new StoredKeyspaces(directory);
  }

  @AfterEach
  void close() {
    stored.close();
  }

  @Test
  void manyTinyRowsAreFoundBesideAFewLargeOnes() {
    for (Keyspace keyspace : List.of(STRONG, EVENTUAL)) {
      long bytes =
          stored.put(keyspace, "files/", 12, i -> noise(1 << 20))
              + stored.put(keyspace, "flags/", 20_000, i -> noise(1))
              + stored.put(keyspace, "logs/", 12, i -> noise(1 << 20));
      assertCloseInMemoryAndInFiles(keyspace, 20_024, bytes);
    }
  }

  @Test
  void compressionAndLongSharedPrefixesDoNotDistortTheSize() {
    long bytes =
        stored.put(STRONG, "{acme#}orders#%n000000000000", 20_000, i -> zeros(2000))
            + stored.put(STRONG, "{zeta#}", 20_000, i -> noise(random.nextInt(400)));
    assertCloseInMemoryAndInFiles(STRONG, 40_000, bytes);
  }

  @Test
  void overwrittenDeletedAndExpiredRowsDoNotCount() {
    stored.put(STRONG, "a", 20_000, i -> noise(600));
    stored.put(STRONG, "b", 10_000, i -> noise(600));
    stored.store.space().flushMemtables();
    long bytes = stored.put(STRONG, "a", 20_000, i -> noise(100));
    stored.put(STRONG, "c", 10_000, i -> new Row(0, NOW, VERSION, noise(300).payload()));
    var deletes = new RowStore.Batch();
    IntStream.range(0, 10_000)
        .forEach(
            i -> deletes.delete(StoredKeyspaces.storedKey(STRONG, StoredKeyspaces.key("b", i))));
    stored.store.write(deletes);
    assertCloseInMemoryAndInFiles(STRONG, 20_000, bytes);
  }

  @Test
  void manyRangesOfSlicesAddUp() {
    stored.holdings.put(
        EVENTUAL,
        IntStream.range(0, 32)
            .mapToObj(i -> Holding.ofEventual(SliceRanges.between(8 * i, 8 * i + 8)))
            .toList());
    long bytes = stored.put(EVENTUAL, "k", 30_000, i -> noise(random.nextInt(2000)));
    assertCloseInMemoryAndInFiles(EVENTUAL, 30_000, bytes);
  }

  @Test
  void largeValuesAreSampledWithinABudgetOfFewRows() {
    for (boolean compressible : List.of(true, false)) {
      int size = 32 << 10;
      long bytes = stored.put(STRONG, "blob/", 1500, i -> compressible ? zeros(size) : noise(size));
      stored
          .store
          .space()
          .compact(List.of(RowStore.KeyRange.ALL), () -> Long.MAX_VALUE, done -> {});
      assertClose(STRONG, 1500, bytes, new SizeSurvey.Limits(0, 256L * size, 24), 1);
    }
  }

  @Test
  void aSampleThatFindsOnlyTombstonesIsUnknownInsteadOfZero() {
    stored.put(EVENTUAL, "k", 150_000, i -> i == 7 ? noise(10) : Row.tombstone(VERSION));
    stored.store.space().flushMemtables();
    var limits = new SizeSurvey.Limits(0, 12 << 20, 0);
    var survey = new SizeSurvey(stored.store, EVENTUAL, NOW, limits, Randoms.seeded(1));

    SizeSurvey.Result result = survey.run(stored.holdings(stored.state).apply(EVENTUAL));

    assertEquals(1, result.sizes().size());
    assertFalse(result.sizes().get(0).hasRows() || result.sizes().get(0).hasBytes());
    long bound = result.sizes().get(0).getBytesMax();
    assertTrue(bound >= 18 && bound < result.total().cost() / 3, "the upper bound was " + bound);
    assertTrue(survey.cost() < 13 << 20, "the work was " + survey.cost());
  }

  private Row noise(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return Row.of(VERSION, ByteString.copyFrom(value));
  }

  private void assertCloseInMemoryAndInFiles(Keyspace keyspace, long rows, long bytes) {
    for (int seed = 0; seed < Integer.getInteger("capstan.rounds", 2); seed++) {
      assertClose(keyspace, rows, bytes, SAMPLING, seed);
    }
    stored.store.space().flushMemtables();
    for (int seed = 0; seed < Integer.getInteger("capstan.rounds", 2); seed++) {
      assertClose(keyspace, rows, bytes, SAMPLING, seed);
    }
  }

  private void assertClose(
      Keyspace keyspace, long rows, long bytes, SizeSurvey.Limits limits, int seed) {
    var survey = new SizeSurvey(stored.store, keyspace, NOW, limits, Randoms.seeded(seed));
    List<SlicesSize> sizes = survey.run(stored.holdings(stored.state).apply(keyspace)).sizes();
    double foundRows = (double) sizes.stream().mapToLong(SlicesSize::getRows).sum();
    double foundBytes = (double) sizes.stream().mapToLong(SlicesSize::getBytes).sum();
    assertEquals(1, foundRows / rows, 0.2, "rows with seed " + seed);
    assertEquals(1, foundBytes / bytes, 0.2, "bytes with seed " + seed);
  }
}
