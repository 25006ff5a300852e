package io.capstan.jepsen.demo;

import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A kind of request that the demo sends, and a row of its table. */
enum DemoRequest {
  STRONG_PUT("put", 2, null),
  STRONG_GET_STRONG("get STRONG", 2, Level.STRONG),
  STRONG_GET_SESSION("get SESSION", 1, Level.SESSION),
  /** Needs two replicas because only a leader with a majority can prove the staleness bound. */
  STRONG_GET_BOUNDED("get BOUNDED 1s", 2, Level.bounded(Duration.ofSeconds(1))),
  STRONG_GET_EVENTUAL("get EVENTUAL", 1, Level.EVENTUAL),
  /** A read with the token of a session that has seen the majority's write. */
  STRONG_GET_CARRIED("get SESSION that saw more", 2, Level.SESSION),
  PUT_ONE("put ONE", 1, null, Quorum.ONE),
  PUT_MAJORITY("put MAJORITY", 2, null, Quorum.MAJORITY),
  PUT_ALL("put ALL", 3, null, Quorum.ALL),
  GET_ONE("get ONE", 1, Level.EVENTUAL, Quorum.ONE),
  GET_MAJORITY("get MAJORITY", 2, Level.EVENTUAL, Quorum.MAJORITY),
  PUT_LOCAL("put LOCAL_MAJORITY", 1, null, Quorum.LOCAL_MAJORITY),
  PUT_EACH("put EACH_MAJORITY", 3, null, Quorum.EACH_MAJORITY),
  GET_LOCAL("get LOCAL_MAJORITY", 1, Level.EVENTUAL, Quorum.LOCAL_MAJORITY),
  GET_EACH("get EACH_MAJORITY", 3, Level.EVENTUAL, Quorum.EACH_MAJORITY);

  private final String jsonName;
  private final int needs;

  @SuppressWarnings("ImmutableEnumChecker") // Level is an immutable record.
  private final @Nullable Level level;

  private final Quorum quorum;

  DemoRequest(String jsonName, int needs, @Nullable Level level) {
    this(jsonName, needs, level, Quorum.KEYSPACE_DEFAULT);
  }

  DemoRequest(String jsonName, int needs, @Nullable Level level, Quorum quorum) {
    this.jsonName = jsonName;
    this.needs = needs;
    this.level = level;
    this.quorum = quorum;
  }

  /** Returns a keyspace's requests in the order of the tables: puts, then gets. */
  static List<DemoRequest> in(DemoKeyspace keyspace) {
    return Stream.of(values())
        .filter(request -> request.keyspace() == keyspace)
        .sorted(Comparator.comparing(request -> !request.isPut()))
        .toList();
  }

  /** Returns false for the request that makes sense only in a partition. */
  boolean isMeasured() {
    return this != STRONG_GET_CARRIED;
  }

  DemoKeyspace keyspace() {
    return quorum == Quorum.KEYSPACE_DEFAULT ? DemoKeyspace.ACCOUNTS : DemoKeyspace.CARTS;
  }

  /** Returns the key. Puts have one per quorum, and a get reads the row that it should see. */
  String key() {
    return switch (quorum) {
      case KEYSPACE_DEFAULT -> "ann";
      case ONE -> "cara";
      case MAJORITY -> "dan";
      case ALL -> "fay";
      case LOCAL_MAJORITY -> "gus";
      case EACH_MAJORITY -> isPut() ? "hal" : PUT_LOCAL.key();
    };
  }

  /** Returns the value of the JSON field {@code request}, on which programs rely. */
  String jsonName() {
    return jsonName;
  }

  String label() {
    String verb = isPut() ? "put" : "get";
    return switch (this) {
      case STRONG_PUT -> verb;
      case STRONG_GET_BOUNDED -> "get at level BOUNDED(1s)";
      case STRONG_GET_CARRIED -> "get in a moved session";
      case STRONG_GET_STRONG, STRONG_GET_SESSION, STRONG_GET_EVENTUAL ->
          "get at level " + level().orElseThrow().kind();
      case PUT_LOCAL, PUT_EACH, GET_LOCAL, GET_EACH -> verb + " at " + quorum;
      default -> verb + " at quorum " + quorum;
    };
  }

  /** Returns the keyspace and the label, padded so that consecutive lines form columns. */
  String columns() {
    return String.format(Locale.ROOT, "%-8s %-24s", keyspace().id(), label());
  }

  /** Returns a short form of the guarantee that docs/guide/guarantees.md gives for this request. */
  String guarantee() {
    return switch (this) {
      case STRONG_PUT -> "linearizable";
      case STRONG_GET_STRONG -> "never stale";
      case STRONG_GET_SESSION -> "read-your-writes";
      case STRONG_GET_CARRIED -> "monotonic reads";
      case STRONG_GET_BOUNDED -> "at most 1 s stale";
      case STRONG_GET_EVENTUAL, GET_ONE -> "no staleness bound";
      case PUT_ONE -> "on 1 replica";
      case PUT_MAJORITY, PUT_ALL -> "on " + needs + " replicas";
      case GET_MAJORITY -> "sees MAJORITY puts";
      case PUT_LOCAL -> "in its region";
      case PUT_EACH -> "in every region";
      case GET_LOCAL -> "sees its region";
      case GET_EACH -> "sees every region";
    };
  }

  /** Returns the guaranteed maximum staleness of a read of {@link #key}, if there is one. */
  Optional<Duration> stalenessBound() {
    return this == STRONG_GET_STRONG || this == GET_MAJORITY || this == GET_EACH
        ? Optional.of(Duration.ZERO)
        : level().flatMap(Level::maxStaleness);
  }

  /** Returns how many of the three replicas must be reachable to serve the request. */
  int needs() {
    return needs;
  }

  /** Returns the consistency level of a read, or empty for a put. */
  Optional<Level> level() {
    return Optional.ofNullable(level);
  }

  RequestOptions options(Duration deadline) {
    RequestOptions options = RequestOptions.DEFAULT.withQuorum(quorum).withDeadline(deadline);
    return level == null ? options : options.withLevel(level);
  }

  boolean isPut() {
    return level == null;
  }

  /** Returns true if this read may miss the last write that its session has seen. */
  boolean mayLag() {
    return this == STRONG_GET_BOUNDED || this == STRONG_GET_EVENTUAL || this == GET_ONE;
  }

  @Override
  public String toString() {
    return keyspace().id() + " " + label();
  }
}
