package bench.report;

import static java.util.Map.entry;

import java.util.Map;
import java.util.Optional;

/**
 * One bar of the chart, labeled for readers who do not know the benchmark's names for stores.
 *
 * @param ratio the ratio of throughputs with its confidence interval, or else its range
 * @param rate the subject's operations per second
 */
record ChartRow(String heading, String text, Spread ratio, double rate) {
  private static final String BEFORE_EXPIRY = "the same puts before any rows expire";
  private static final Map<String, String> NAMES =
      Map.ofEntries(
          entry("strong", "STRONG"),
          entry("session", "SESSION"),
          entry("local", "Any replica"),
          entry("eventual-majority", "EVENTUAL, majority"),
          entry("eventual-one", "EVENTUAL, ONE"),
          entry("eventual-interval", "EVENTUAL, synced each second"),
          entry("etcd-api", "etcd API"),
          entry("web-strong", "Web service, STRONG"),
          entry("web-eventual", "Web service, EVENTUAL"),
          entry("web-tls", "Web service, TLS"),
          entry("http", "HTTP"),
          entry("ycsb-strong", "STRONG"),
          entry("ycsb-eventual", "EVENTUAL"),
          entry("ycsb-strong-1", "one shard"),
          entry("ycsb-start", "New cluster"),
          entry("ycsb-steady", "the steady rate"),
          entry("ycsb-mongodb", "MongoDB"),
          entry("ycsb-cassandra", "Cassandra"),
          entry("transfers-strong", "STRONG"),
          entry("transfers-mongodb", "MongoDB"),
          entry("expiry-strong", "STRONG"),
          entry("expiry-eventual", "EVENTUAL"),
          entry("expiry-strong-continuous", "STRONG, continuously"),
          entry("expiry-eventual-continuous", "EVENTUAL, continuously"),
          entry("expiry-strong-before", BEFORE_EXPIRY),
          entry("expiry-eventual-before", BEFORE_EXPIRY),
          entry("rocksdb", "RocksDB alone on three replicas, for equal CPU time"),
          entry("transfers-batch", "Batches across shards"),
          entry("transfers-increment", "tx.increment"),
          entry("rheakv", "RheaKV"),
          entry("ignite", "Ignite"),
          entry("valkey", "Valkey"),
          entry("valkey-interval", "Valkey"),
          entry("cassandra-majority", "Cassandra"),
          entry("cassandra-one", "Cassandra"));

  /** Returns the row with the ratio of the Markdown report, unless the reference served nothing. */
  static Optional<ChartRow> of(Comparison comparison) {
    Sample.Series reference = comparison.reference().series();
    String heading =
        "Against "
            + (comparison.isOfCommits() ? "commit " + reference.build() : name(reference.label()));
    Summary subject = comparison.subject();
    boolean failed = subject.total("errors") + comparison.reference().total("errors") > 0;
    String text = describe(subject) + (failed ? " (with failures)" : "");
    return comparison
        .pairedRatio()
        .or(() -> comparison.ratio().map(ratio -> withRange(ratio, comparison)))
        .map(ratio -> new ChartRow(heading, text, ratio, subject.throughput().median()));
  }

  private static Spread withRange(double ratio, Comparison comparison) {
    Spread range = comparison.ratiosByRound().orElse(new Spread(ratio, ratio, ratio));
    return new Spread(ratio, range.min(), range.max());
  }

  private static String describe(Summary subject) {
    Sample.Case work = subject.benchmarkCase();
    String text =
        name(subject.series().label())
            + ": "
            + work.describe().replaceFirst("(\\d+) get, \\d+ put", "$1% get");
    if (work.p99LimitMillis() > 0 || work.sustained()) {
      return text;
    }
    return text
        + (work.inFlight() == 1 ? ", one at a time" : ", " + work.inFlight() + " in flight");
  }

  private static String name(String label) {
    if (label.endsWith(Comparison.DEFAULTS)) {
      return name(label.replace(Comparison.DEFAULTS, "")) + " with default JVM options";
    }
    return NAMES.getOrDefault(label, label.replaceFirst("^strong-(\\d+)$", "STRONG, $1 shards"));
  }
}
