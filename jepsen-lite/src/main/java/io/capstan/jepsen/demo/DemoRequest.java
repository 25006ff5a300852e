package io.capstan.jepsen.demo;

import io.capstan.client.Level;
import io.capstan.client.Level.Kind;
import io.capstan.client.Quorum;
import java.time.Duration;
import java.util.Optional;

/** A request made on both sides of the partition, and a row of the summary table. */
enum DemoRequest {
  STRONG_PUT("put", 2),
  STRONG_GET_STRONG("get STRONG", 2, Kind.STRONG),
  STRONG_GET_SESSION("get SESSION", 1, Kind.SESSION),
  /** Needs two replicas because only a leader with a majority can prove the staleness bound. */
  STRONG_GET_BOUNDED("get BOUNDED 1s", 2, Kind.BOUNDED),
  STRONG_GET_EVENTUAL("get EVENTUAL", 1, Kind.EVENTUAL),
  /** A read with the token of a session that has seen the majority's write. */
  STRONG_GET_CARRIED("get SESSION that saw more", 2, Kind.SESSION),
  PUT_ONE("one", "put ONE", 1, Quorum.ONE, Optional.empty()),
  PUT_MAJORITY("majority", "put MAJORITY", 2, Quorum.MAJORITY, Optional.empty()),
  PUT_ALL("all", "put ALL", 3, Quorum.ALL, Optional.empty()),
  GET_ONE("one", "get ONE", 1, Quorum.ONE, Optional.of(Kind.EVENTUAL)),
  GET_MAJORITY("majority", "get MAJORITY", 2, Quorum.MAJORITY, Optional.of(Kind.EVENTUAL));

  private static final String REGISTER = "register";

  private static final Duration BOUND = Duration.ofSeconds(1);

  private final String key;
  private final String label;
  private final int needs;
  private final Quorum quorum;
  private final Optional<Kind> kind;

  DemoRequest(String label, int needs) {
    this(REGISTER, label, needs, Quorum.KEYSPACE_DEFAULT, Optional.empty());
  }

  DemoRequest(String label, int needs, Kind kind) {
    this(REGISTER, label, needs, Quorum.KEYSPACE_DEFAULT, Optional.of(kind));
  }

  DemoRequest(String key, String label, int needs, Quorum quorum, Optional<Kind> kind) {
    this.key = key;
    this.label = label;
    this.needs = needs;
    this.quorum = quorum;
    this.kind = kind;
  }

  String key() {
    return key;
  }

  String label() {
    return label;
  }

  /** Returns how many of the three replicas must be reachable to serve the request. */
  int needs() {
    return needs;
  }

  Quorum quorum() {
    return quorum;
  }

  /** Returns the consistency level of a read, or empty for a put. */
  Optional<Level> level() {
    return kind.map(
        of -> of == Kind.BOUNDED ? Level.bounded(BOUND) : new Level(of, Optional.empty()));
  }

  boolean isPut() {
    return kind.isEmpty();
  }

  /** Returns true for the STRONG keyspace and false for the EVENTUAL keyspace. */
  boolean isStrong() {
    return key.equals(REGISTER);
  }

  String mode() {
    return isStrong() ? "STRONG" : "EVENTUAL";
  }

  /** Returns true if this read may miss the last write that its session has seen. */
  boolean mayLag() {
    return this == STRONG_GET_BOUNDED || this == STRONG_GET_EVENTUAL || this == GET_ONE;
  }

  @Override
  public String toString() {
    return mode() + " " + label;
  }
}
