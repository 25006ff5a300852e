package io.capstan.server.cluster.usage;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ScanOrder;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SlicesSize;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.random.RandomGenerator;

/**
 * One measurement of a keyspace on this node, within a limit on its work. It counts a small
 * keyspace, and samples a large one until independent estimates agree. Not thread-safe.
 */
final class SizeSurvey {
  /** Rows that expire within this time count as expiring soon. */
  static final long SOON_MILLIS = 60_000;

  private static final double ERROR_WANTED = 0.03;
  private static final double ERROR_MAX = 0.07;

  /** The size of a first sample, which stands only if large values have made it costly. */
  private static final int FEW_DESCENTS = 2;

  private static final int FIRST_DESCENTS = 8;
  private static final int DESCENTS_MAX = 1024;
  private static final int APPROXIMATION_COST = 2 << 10;

  private final RowStore store;
  private final Keyspace keyspace;
  private final long nowMillis;
  private final Limits limits;
  private final RandomGenerator random;
  private long cost;
  private int holdingCount;
  private double weightPerByte = 1;
  private long largestBytes;
  private long firstExpiryMillis = Long.MAX_VALUE;

  /**
   * The limits on a survey's work, in bytes.
   *
   * @param countCost the work after which it samples instead of counting
   * @param totalCost the work after which it gives up
   * @param rowsPerHolding further work, in largest rows, because each holding needs its own sample
   */
  record Limits(long countCost, long totalCost, int rowsPerHolding) {}

  /**
   * The result of a survey.
   *
   * @param sizes the size of each holding, or nothing if the survey has failed
   * @param largestBytes the largest row that the survey has seen
   * @param firstExpiryMillis the earliest expiry that it has seen
   */
  record Result(List<SlicesSize> sizes, Figures total, long largestBytes, long firstExpiryMillis) {
    static final Result UNKNOWN = new Result(List.of(), Figures.NONE, 0, Long.MAX_VALUE);

    boolean isConclusive() {
      return sizes.stream().allMatch(size -> size.hasRows() && size.hasBytes());
    }
  }

  private static final class TooMuchWork extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** A holding with independent estimates of its contents. */
  private record Stratum(
      Holding holding, RangeTree tree, boolean sampled, int descents, List<Figures> estimates) {
    Figures mean() {
      return estimates.stream().reduce(Figures.NONE, Figures::plus).times(1.0 / estimates.size());
    }

    double varianceOfMean(ToDoubleFunction<Figures> figure) {
      double mean = figure.applyAsDouble(mean());
      double squares =
          estimates.stream().mapToDouble(e -> Math.pow(figure.applyAsDouble(e) - mean, 2)).sum();
      return squares / (estimates.size() - 1) / estimates.size();
    }
  }

  SizeSurvey(
      RowStore store, Keyspace keyspace, long nowMillis, Limits limits, RandomGenerator random) {
    this.store = store;
    this.keyspace = keyspace;
    this.nowMillis = nowMillis;
    this.limits = limits;
    this.random = random;
  }

  /** Returns the work so far, in bytes. */
  long cost() {
    return cost;
  }

  Result run(List<Holding> holdings) {
    holdingCount = holdings.size();
    List<Stratum> best = List.of();
    try (RowStore.View view = store.uncachedSnapshot()) {
      List<Stratum> strata =
          holdings.stream()
              .map(each -> stratum(view, each))
              .sorted(Comparator.comparingLong(s -> s.tree.weight()))
              .toList();
      strata.forEach(each -> count(each.tree, limits.countCost()));
      best = sample(strata, FEW_DESCENTS);
      boolean isEnough = cost > limits.totalCost() / 4 && isPrecise(best);
      for (int descents = FIRST_DESCENTS; !isEnough && descents <= DESCENTS_MAX; descents *= 2) {
        best = sample(strata, descents);
        isEnough = isPrecise(best);
        if (!isEnough
            && total(best).cost() < Math.min(2.0 * cost, (limits.totalCost() - cost) / 2.0)) {
          strata.forEach(each -> count(each.tree, limits.totalCost()));
        }
      }
    } catch (TooMuchWork e) {
      // The last complete sample stands.
    }
    return result(best);
  }

  private Stratum stratum(RowStore.View view, Holding holding) {
    return new Stratum(
        holding,
        new RangeTree(new Rows(view, holding), holding.keys(keyspace)),
        false,
        0,
        List.of());
  }

  private void count(RangeTree tree, long untilCost) {
    if (cost < untilCost) {
      tree.tryCount(untilCost - cost);
    }
  }

  private List<Stratum> sample(List<Stratum> strata, int descents) {
    List<RangeTree> open = strata.stream().map(Stratum::tree).filter(t -> !t.isCounted()).toList();
    double weight = 1.0 + open.stream().mapToLong(RangeTree::weight).sum();
    int repeats = open.size() > FIRST_DESCENTS ? 3 : 6; // Many strata also yield a good variance.
    List<Stratum> sampled = new ArrayList<>();
    for (Stratum each : strata) {
      int share =
          (int) Math.max(1, Math.round(descents * Math.min(1, each.tree.weight() / weight)));
      List<Figures> estimates = new ArrayList<>();
      for (int i = 0; i < repeats; i++) {
        estimates.add(each.tree.estimate(share, random));
      }
      sampled.add(
          new Stratum(each.holding, each.tree, !each.tree.isCounted(), share * repeats, estimates));
    }
    return sampled;
  }

  private static boolean isPrecise(List<Stratum> strata) {
    return Math.max(error(strata, Figures::rows), error(strata, Figures::bytes)) <= ERROR_WANTED;
  }

  private static Figures total(List<Stratum> strata) {
    return strata.stream().map(Stratum::mean).reduce(Figures.NONE, Figures::plus);
  }

  /** Returns the relative standard error. A sample that has found no live row proves nothing. */
  private static double error(List<Stratum> strata, ToDoubleFunction<Figures> figure) {
    List<Stratum> sampled = strata.stream().filter(Stratum::sampled).toList();
    if (sampled.isEmpty()) {
      return 0;
    }
    double variance = sampled.stream().mapToDouble(each -> each.varianceOfMean(figure)).sum();
    return total(sampled).rows() == 0
        ? Double.POSITIVE_INFINITY
        : Math.sqrt(variance) / figure.applyAsDouble(total(strata));
  }

  private Result result(List<Stratum> strata) {
    boolean knowsRows = error(strata, Figures::rows) <= ERROR_MAX;
    boolean knowsBytes = error(strata, Figures::bytes) <= ERROR_MAX;
    int descents = strata.stream().filter(Stratum::sampled).mapToInt(Stratum::descents).sum();
    List<SlicesSize> sizes = new ArrayList<>();
    for (Stratum each : strata) {
      var size = SlicesSize.newBuilder().setSlices(each.holding.slices()).setSampled(each.sampled);
      if (knowsRows) {
        size.setRows(Math.round(each.mean().rows()));
      }
      if (knowsBytes) {
        size.setBytes(Math.round(each.mean().bytes()));
      } else {
        size.setBytesMax(Math.round(bytesAtMost(each, descents)));
      }
      sizes.add(size.build());
    }
    return new Result(sizes, total(strata), largestBytes, firstExpiryMillis);
  }

  /** Adds three standard errors, and the share of the entries that all descents can have missed. */
  private static double bytesAtMost(Stratum stratum, int descents) {
    Figures mean = stratum.mean();
    double margin = Math.sqrt(stratum.varianceOfMean(Figures::bytes)) + mean.cost() / descents;
    return mean.bytes() + (stratum.sampled ? 3 * margin : 0);
  }

  /** The rows of one holding. Each method throws TooMuchWork once the limit is reached. */
  private final class Rows implements RangeTree.Source {
    private final RowStore.View view;
    private final LiveRows reader;

    Rows(RowStore.View view, Holding holding) {
      this.view = view;
      reader = new LiveRows(view, keyspace, holding, nowMillis);
    }

    private long costLeft() {
      long limit = limits.totalCost() + limits.rowsPerHolding() * largestBytes * holdingCount;
      if (cost >= limit) {
        throw new TooMuchWork();
      }
      return limit - cost;
    }

    @Override
    public long approximateBytes(KeyRange range) {
      cost += Math.min(costLeft(), APPROXIMATION_COST);
      return store.space().approximateBytes(range);
    }

    @Override
    public Optional<Entry> end(KeyRange range, ScanOrder order) {
      cost += Math.min(costLeft(), LiveRows.SEEK_COST);
      List<Entry> found = view.scan(range.from(), range.to(), order, PageLimit.FIRST);
      cost += found.stream().mapToLong(Entry::bytes).sum();
      return found.stream().findFirst();
    }

    @Override
    public double weightPerByte() {
      return weightPerByte;
    }

    @Override
    public void lowerWeightPerByte() {
      weightPerByte /= 3;
    }

    @Override
    public Optional<Figures> count(KeyRange range, long costMax) {
      long allowed = Math.min(costMax, costLeft());
      long before = reader.cost();
      Figures[] sum = {Figures.NONE};
      byte[] next;
      try {
        next =
            reader.read(
                range,
                allowed,
                (key, rows, bytes, expiry) -> sum[0] = sum[0].plus(of(rows, bytes, expiry)));
      } finally {
        cost += reader.cost() - before;
      }
      if (next != null && allowed < costMax) {
        throw new TooMuchWork();
      }
      return next == null
          ? Optional.of(sum[0].plus(new Figures(0, 0, 0, 0, reader.cost() - before)))
          : Optional.empty();
    }

    private Figures of(int rows, long bytes, long expiryMillis) {
      long expiry = expiryMillis == 0 ? Long.MAX_VALUE : expiryMillis;
      largestBytes = Math.max(largestBytes, bytes);
      firstExpiryMillis = Math.min(firstExpiryMillis, expiry);
      boolean isSoon = expiry <= nowMillis + SOON_MILLIS;
      return new Figures(rows, bytes, isSoon ? rows : 0, isSoon ? bytes : 0, 0);
    }
  }
}
