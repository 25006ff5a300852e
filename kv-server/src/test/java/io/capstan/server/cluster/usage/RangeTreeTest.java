package io.capstan.server.cluster.usage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Randoms;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ScanOrder;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RangeTreeTest {
  private static final int ROWS = 3000;

  @Test
  void singleDescentsAverageToTheCountEvenIfTheWeightsMislead() {
    RandomGenerator random = Randoms.seeded(1);
    NavigableMap<byte[], Integer> weights = new TreeMap<>(Arrays::compareUnsigned);
    for (int i = 0; i < ROWS; i++) {
      weights.put(StoredKeyspaces.key("k", i * 7).toByteArray(), i < ROWS / 3 ? 3000 : 1000);
    }
    var tree = new RangeTree(new Weights(weights), KeyRange.ALL);

    double mean =
        IntStream.range(0, 5000)
            .mapToDouble(i -> tree.estimate(1, random).rows())
            .average()
            .orElseThrow();

    assertEquals(ROWS, mean, 0.03 * ROWS);
  }

  private record Weights(NavigableMap<byte[], Integer> all) implements RangeTree.Source {
    private NavigableMap<byte[], Integer> within(KeyRange range) {
      return all.subMap(range.from(), true, range.to(), false);
    }

    @Override
    public long approximateBytes(KeyRange range) {
      return within(range).values().stream().mapToLong(Integer::longValue).sum();
    }

    @Override
    public Optional<Entry> end(KeyRange range, ScanOrder order) {
      var rows = order == ScanOrder.FORWARD ? within(range) : within(range).descendingMap();
      return rows.keySet().stream().findFirst().map(key -> new Entry(key, new byte[0]));
    }

    @Override
    public Optional<Figures> count(KeyRange range, long costMax) {
      return Optional.of(new Figures(within(range).size(), 0, 0, 0, 0));
    }

    @Override
    public double weightPerByte() {
      return 1;
    }

    @Override
    public void lowerWeightPerByte() {
      throw new AssertionError("no row is large");
    }
  }
}
