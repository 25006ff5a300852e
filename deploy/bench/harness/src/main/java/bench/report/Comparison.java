package bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.DoubleStream;

/** One benchmark case measured on Capstan and a peer, or on a candidate commit and its baseline. */
record Comparison(Summary subject, Summary reference) {
  /** The suffix in the label of a store that runs without the JVM options of Capstan's nodes. */
  static final String DEFAULTS = "-defaults";

  /** The number of times that a cluster stores each row. */
  static final int REPLICAS = 3;

  /** The label of RocksDB alone, which does the work of one replica. */
  private static final String ROCKSDB = "rocksdb";

  /**
   * For each Capstan configuration, the labels of the stores that a user would weigh it against.
   */
  private static final Map<String, List<String>> PEERS =
      Map.ofEntries(
          Map.entry("strong", List.of("rheakv", "ignite", "etcd", ROCKSDB)),
          Map.entry("expiry-strong", List.of("expiry-strong-before")),
          Map.entry("expiry-eventual", List.of("expiry-eventual-before")),
          Map.entry("limited", List.of("strong")),
          Map.entry("transfers-batch", List.of("transfers-increment")),
          Map.entry("expiry-strong-continuous", List.of("expiry-strong-before")),
          Map.entry("expiry-eventual-continuous", List.of("expiry-eventual-before")),
          Map.entry("etcd-api", List.of("etcd")),
          Map.entry("eventual-majority", List.of("cassandra-majority", "valkey", "strong")),
          Map.entry("eventual-interval", List.of("valkey-interval")),
          Map.entry("eventual-one", List.of("cassandra-one", "valkey", "strong")),
          Map.entry("gc-serial", List.of("gc-g1")),
          Map.entry("gc-z", List.of("gc-g1")),
          Map.entry("web-tls", List.of("web-strong")),
          Map.entry("ycsb-eventual", List.of("ycsb-strong", "ycsb-cassandra")),
          Map.entry("ycsb-strong", List.of("ycsb-strong-1", "ycsb-mongodb", "ycsb-cassandra")),
          Map.entry("ycsb-start", List.of("ycsb-steady")),
          Map.entry("transfers-strong", List.of("transfers-mongodb")),
          Map.entry("local", List.of("echo", "valkey")));

  /** Returns every pair of summaries that can be compared. */
  static List<Comparison> among(List<Summary> summaries) {
    List<Comparison> comparisons = new ArrayList<>();
    for (Summary subject : summaries) {
      for (Summary reference : summaries) {
        if (subject.benchmarkCase().equals(reference.benchmarkCase())
            && isComparable(subject.series(), reference.series())) {
          comparisons.add(new Comparison(subject, reference));
        }
      }
    }
    return comparisons;
  }

  private static boolean isComparable(Sample.Series subject, Sample.Series reference) {
    if (subject.side().equals("baseline")) {
      return false;
    }
    return reference.side().equals("baseline")
        ? subject.label().equals(reference.label()) && subject.side().equals("candidate")
        : peersOf(subject.label()).contains(reference.label().replace(DEFAULTS, ""))
            || reference.label().equals(subject.label() + DEFAULTS);
  }

  private static List<String> peersOf(String label) {
    return label.matches("strong-\\d+") ? List.of("strong") : PEERS.getOrDefault(label, List.of());
  }

  /** Returns true if the reference is the baseline commit rather than another store. */
  boolean isOfCommits() {
    return reference.series().side().equals("baseline");
  }

  /** Returns true if the ratios are of operations per second of server CPU time. */
  boolean isOfCpu() {
    return reference.series().label().equals(ROCKSDB);
  }

  /** Returns the ratio of the median throughputs, or empty if the reference served nothing. */
  Optional<Double> ratio() {
    if (isOfCpu()) {
      return serverCpuRatio().filter(ratio -> ratio > 0).map(ratio -> 1 / ratio);
    }
    double divisor = reference.throughput().median();
    return divisor > 0 ? Optional.of(subject.throughput().median() / divisor) : Optional.empty();
  }

  /** Returns the spread of the throughput ratios within the rounds that measured both series. */
  Optional<Spread> ratiosByRound() {
    return Spread.of(pairedRatios());
  }

  /**
   * Returns the median of those ratios and its confidence interval, given six or more rounds. A
   * sustained case has none.
   */
  Optional<Spread> pairedRatio() {
    return subject.benchmarkCase().sustained()
        ? Optional.empty()
        : Spread.confidenceInterval(pairedRatios());
  }

  private DoubleStream pairedRatios() {
    DoubleStream.Builder ratios = DoubleStream.builder();
    for (Sample ours : subject.samples()) {
      for (Sample theirs : reference.samples()) {
        if (ours.number("round").equals(theirs.number("round")) && rate(theirs) > 0) {
          ratios.add(replicas() * rate(ours) / rate(theirs));
        }
      }
    }
    return ratios.build();
  }

  private double rate(Sample sample) {
    double cores = isOfCpu() ? sample.number("server_cpu").orElse(0) : 1;
    return cores > 0 ? sample.throughput() / cores : 0;
  }

  /** Returns how many times the reference's work equals the subject's. */
  private int replicas() {
    return isOfCpu() ? REPLICAS : 1;
  }

  /** Returns the ratio of the median costs, or empty if either is missing or the divisor is 0. */
  Optional<Double> costRatio(Cost cost) {
    return reference
        .cost(cost)
        .map(Spread::median)
        .filter(theirs -> theirs > 0)
        .flatMap(theirs -> subject.cost(cost).map(ours -> ours.median() / theirs));
  }

  /** Returns the ratio of the servers' median CPU times per operation. */
  Optional<Double> serverCpuRatio() {
    return reference
        .microsPerOperation("server_cpu")
        .filter(theirs -> theirs > 0)
        .flatMap(theirs ->
            subject.microsPerOperation("server_cpu").map(ours -> ours / theirs / replicas()));
  }
}
