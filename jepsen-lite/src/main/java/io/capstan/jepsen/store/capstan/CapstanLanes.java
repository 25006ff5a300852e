package io.capstan.jepsen.store.capstan;

import static io.capstan.jepsen.workload.Guarantee.BOUNDED_STALENESS;
import static io.capstan.jepsen.workload.Guarantee.CONSISTENT_PREFIX;
import static io.capstan.jepsen.workload.Guarantee.CONVERGENCE;
import static io.capstan.jepsen.workload.Guarantee.MONOTONIC_READS;
import static io.capstan.jepsen.workload.Guarantee.MONOTONIC_WRITES;
import static io.capstan.jepsen.workload.Guarantee.NO_DUPLICATES;
import static io.capstan.jepsen.workload.Guarantee.NO_INVENTION;
import static io.capstan.jepsen.workload.Guarantee.NO_LOST_WRITES;
import static io.capstan.jepsen.workload.Guarantee.NO_RESURRECTION;
import static io.capstan.jepsen.workload.Guarantee.READ_YOUR_WRITES;
import static io.capstan.jepsen.workload.Guarantee.WRITES_FOLLOW_READS;

import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.jepsen.store.etcd.EtcdLanes;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Capstan's lanes, with the guarantees that docs/guide/guarantees.md gives for each. At every
 * level, acknowledged writes are not lost, deleted rows do not reappear, no values are invented,
 * and replicas converge.
 */
final class CapstanLanes {
  private static final String STRONG_MODE = "STRONG keyspace";
  private static final String EVENTUAL_MODE = "EVENTUAL keyspace";
  private static final String OF_SIBLINGS = "siblings";
  private static final String OF_CRDTS = "CRDT sets and counters";

  /** The EVENTUAL keyspace whose rows are linearizable registers. Created by the target. */
  static final String REGISTERS = "registers";

  /** The EVENTUAL keyspace that keeps siblings. Created by the target. */
  static final String SIBLINGS = "siblings";

  /** The STRONG keyspace with history. Created by the target. */
  static final String HISTORY = "history";

  /** The lanes that use the etcd API. */
  static final List<Lane> OF_ETCD_API = EtcdLanes.named("etcd-", "etcd API");

  private static final Duration BOUND = Duration.ofSeconds(1);
  private static final Set<Guarantee> ALWAYS =
      EnumSet.of(CONVERGENCE, NO_LOST_WRITES, NO_RESURRECTION, NO_INVENTION, NO_DUPLICATES);
  private static final Set<Guarantee> SESSION =
      EnumSet.of(READ_YOUR_WRITES, MONOTONIC_READS, MONOTONIC_WRITES, WRITES_FOLLOW_READS);

  /** The native lanes, from the strongest consistency to the weakest. */
  static final List<Row> ROWS =
      List.of(
          strong("strong", Level.STRONG, EnumSet.allOf(Guarantee.class)),
          strong("strong-session", Level.SESSION, with(SESSION, CONSISTENT_PREFIX)),
          strong("strong-bounded", Level.bounded(BOUND), with(Set.of(), BOUNDED_STALENESS)),
          strong("strong-eventual", Level.EVENTUAL, with(Set.of(), CONSISTENT_PREFIX)),
          registers(),
          eventual("eventual-majority", Level.EVENTUAL, Quorum.MAJORITY, Set.of(BOUNDED_STALENESS)),
          eventual("eventual-session", Level.SESSION, Quorum.MAJORITY, SESSION),
          eventual("eventual-one", Level.EVENTUAL, Quorum.ONE, Set.of()),
          merging("eventual-siblings", OF_SIBLINGS, Level.EVENTUAL, Quorum.ONE),
          merging("eventual-merging", OF_CRDTS, Level.EVENTUAL, Quorum.ONE),
          merging("eventual-siblings-session", OF_SIBLINGS, Level.SESSION, Quorum.MAJORITY),
          merging("eventual-merging-session", OF_CRDTS, Level.SESSION, Quorum.MAJORITY),
          history());

  /** The lanes that need regions. A majority in each region intersects every local majority. */
  private static final List<Row> REGIONAL =
      List.of(
          eventual("local-session", Level.SESSION, Quorum.LOCAL_MAJORITY, SESSION),
          eventual("each-session", Level.SESSION, Quorum.EACH_MAJORITY, SESSION),
          intersecting("each-write", Quorum.EACH_MAJORITY, Quorum.LOCAL_MAJORITY),
          intersecting("each-read", Quorum.LOCAL_MAJORITY, Quorum.EACH_MAJORITY),
          merging("local-merging", OF_CRDTS, Level.SESSION, Quorum.LOCAL_MAJORITY),
          merging("each-merging", OF_CRDTS, Level.SESSION, Quorum.EACH_MAJORITY));

  /** The lane that retries increments without an idempotency key, which the checker must catch. */
  static final String HTTP_UNKEYED = "http-unkeyed";

  /** The lanes that use the HTTP API. Each has the guarantees of a native lane. */
  private static final List<Row> OF_HTTP_API =
      List.of(
          overHttp("http-strong", "strong"),
          overHttp("http-session", "strong-session"),
          overHttp("http-eventual-session", "eventual-session"),
          overHttp(HTTP_UNKEYED, "strong"));

  /** The lanes whose clients connect to one node only, which relays to the others. */
  private static final List<Row> THROUGH_A_SEED =
      List.of(
          variant("seed-strong", "strong", "through a seed"),
          variant("seed-eventual-session", "eventual-session", "through a seed"));

  /** The lanes that drive a client library as a subprocess. */
  private static final List<Row> OF_LIBRARIES =
      Stream.of(Library.values())
          .flatMap(Library::lanes)
          .map(name -> variant(name, "strong", "client library"))
          .toList();

  /**
   * The client configuration of a lane.
   *
   * @param keyspace the keyspace that stores the lane's rows
   * @param level the consistency level of reads
   * @param quorum the quorum of writes
   */
  record Row(Lane lane, String keyspace, Level level, Quorum quorum, Quorum readQuorum) {
    Row(Lane lane, String keyspace, Level level, Quorum quorum) {
      this(lane, keyspace, level, quorum, quorum);
    }
  }

  private CapstanLanes() {}

  static List<Lane> lanes(boolean hasRegions) {
    return Stream.concat(rows().map(Row::lane), OF_ETCD_API.stream())
        .filter(lane -> hasRegions || !needsRegions(lane.name()))
        .toList();
  }

  static boolean needsRegions(String lane) {
    return REGIONAL.stream().anyMatch(row -> row.lane().name().equals(lane));
  }

  static boolean usesEtcdApi(String lane) {
    return OF_ETCD_API.stream().anyMatch(each -> each.name().equals(lane));
  }

  static boolean usesHttpApi(String lane) {
    return OF_HTTP_API.stream().anyMatch(row -> row.lane().name().equals(lane))
        || Library.of(lane).filter(library -> library != Library.JAVA).isPresent();
  }

  static boolean usesOneSeed(String lane) {
    return THROUGH_A_SEED.stream().anyMatch(row -> row.lane().name().equals(lane));
  }

  static Row of(Lane lane) {
    return named(lane.name(), rows());
  }

  private static Stream<Row> rows() {
    return Stream.of(ROWS, REGIONAL, OF_HTTP_API, THROUGH_A_SEED, OF_LIBRARIES)
        .flatMap(List::stream);
  }

  private static Row named(String name, Stream<Row> rows) {
    return rows.filter(row -> row.lane().name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no lane " + name));
  }

  /**
   * Removes the durability guarantees from a lane with W = ONE, whose writes do not survive data
   * loss on one replica.
   */
  static Lane withReplicaDataLoss(Lane lane) {
    if (usesEtcdApi(lane.name()) || !of(lane).quorum().equals(Quorum.ONE)) {
      return lane;
    }
    Set<Guarantee> left = EnumSet.copyOf(lane.promised());
    left.removeAll(Set.of(NO_LOST_WRITES, NO_RESURRECTION));
    return lane.withPromised(left);
  }

  private static Set<Guarantee> with(Set<Guarantee> some, Guarantee... more) {
    Set<Guarantee> all = EnumSet.noneOf(Guarantee.class);
    all.addAll(some);
    all.addAll(List.of(more));
    return all;
  }

  private static Row strong(String name, Level level, Set<Guarantee> promised) {
    Set<Guarantee> all = EnumSet.copyOf(ALWAYS);
    all.addAll(promised);
    Optional<Duration> bound =
        level.kind() == Level.Kind.STRONG ? Optional.of(Duration.ZERO) : level.maxStaleness();
    boolean local = level.kind() != Level.Kind.STRONG;
    Set<String> levels = local ? Set.of() : Set.copyOf(Lane.LEVELS);
    Lane lane =
        new Lane(name, STRONG_MODE, describe(level), all, bound, true, false, local, levels);
    return new Row(lane, "strong", level, Quorum.KEYSPACE_DEFAULT);
  }

  private static Row eventual(String name, Level level, Quorum quorum, Set<Guarantee> promised) {
    Set<Guarantee> all = EnumSet.copyOf(ALWAYS);
    all.addAll(promised);
    String reads = describe(level) + ", W = R = " + quorum;
    // Clients assign the stamps, so server clock skew does not affect the guarantees.
    boolean local = quorum.equals(Quorum.ONE);
    // Any two majorities intersect.
    Optional<Duration> bound =
        promised.contains(BOUNDED_STALENESS) ? Optional.of(Duration.ZERO) : Optional.empty();
    Lane lane = new Lane(name, EVENTUAL_MODE, reads, all, bound, false, true, local);
    return new Row(lane, "eventual", level, quorum);
  }

  private static Row intersecting(String name, Quorum writes, Quorum reads) {
    Row row = eventual(name, Level.EVENTUAL, writes, Set.of(BOUNDED_STALENESS));
    Lane lane = row.lane().renamed(name, "EVENTUAL, W = %s, R = %s".formatted(writes, reads));
    return new Row(lane, row.keyspace(), row.level(), writes, reads);
  }

  private static Row overHttp(String name, String nativeLane) {
    return variant(name, nativeLane, "HTTP API");
  }

  private static Row variant(String name, String nativeLane, String access) {
    Row row = named(nativeLane, ROWS.stream());
    Lane lane = row.lane().renamed(name, row.lane().reads() + ", " + access);
    return new Row(lane, row.keyspace(), row.level(), row.quorum());
  }

  private static Row history() {
    Lane lane =
        new Lane(
            "strong-history",
            STRONG_MODE,
            "STRONG, with history",
            EnumSet.allOf(Guarantee.class),
            Optional.of(Duration.ZERO),
            true,
            false,
            false,
            Set.copyOf(Lane.LEVELS),
            false,
            true);
    return new Row(lane, HISTORY, Level.STRONG, Quorum.KEYSPACE_DEFAULT);
  }

  /** Returns the register lane, with all STRONG guarantees for single-row writes. */
  private static Row registers() {
    String reads = "STRONG, linearizable registers";
    Lane lane =
        new Lane(
            "eventual-register",
            EVENTUAL_MODE,
            reads,
            EnumSet.complementOf(
                EnumSet.of(
                    Guarantee.STRICT_SERIALIZABLE,
                    Guarantee.CONSTANT_TOTAL,
                    Guarantee.NO_PHANTOMS)),
            Optional.of(Duration.ZERO),
            false,
            false,
            false);
    return new Row(lane, REGISTERS, Level.STRONG, Quorum.KEYSPACE_DEFAULT);
  }

  /** Returns a lane whose writes merge losslessly with concurrent ones. */
  private static Row merging(String name, String what, Level level, Quorum quorum) {
    String reads = describe(level) + ", W = R = " + quorum + ", " + what;
    Set<Guarantee> promised =
        level.equals(Level.SESSION) ? with(ALWAYS, MONOTONIC_READS, READ_YOUR_WRITES) : ALWAYS;
    Lane lane =
        new Lane(
            name,
            EVENTUAL_MODE,
            reads,
            promised,
            Optional.empty(),
            false,
            true,
            quorum.equals(Quorum.ONE),
            Set.of(),
            true,
            false);
    return new Row(lane, SIBLINGS, level, quorum);
  }

  private static String describe(Level level) {
    return level
        .maxStaleness()
        .map(bound -> level.kind() + "(" + bound.toMillis() + " ms)")
        .orElse(level.kind().name());
  }
}
