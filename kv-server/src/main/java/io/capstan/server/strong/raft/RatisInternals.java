package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.CHANGE_TO_CANDIDATE;
import static io.capstan.server.strong.raft.RatisMember.CHANGE_TO_FOLLOWER;
import static io.capstan.server.strong.raft.RatisMember.CHECK_LEADERSHIP;
import static io.capstan.server.strong.raft.RatisMember.ELECTION;
import static io.capstan.server.strong.raft.RatisMember.FIRST_ELECTION;
import static io.capstan.server.strong.raft.RatisMember.FOLLOWER;
import static io.capstan.server.strong.raft.RatisMember.GRANT_VOTE;
import static io.capstan.server.strong.raft.RatisMember.LAST_CONTACT;
import static io.capstan.server.strong.raft.RatisMember.LOG_STORAGE;
import static io.capstan.server.strong.raft.RatisMember.LOG_SUPPLIER;
import static io.capstan.server.strong.raft.RatisMember.PENDING_TRANSFER;
import static io.capstan.server.strong.raft.RatisMember.PERSIST_VOTE;
import static io.capstan.server.strong.raft.RatisMember.ROLE;
import static io.capstan.server.strong.raft.RatisMember.STATE;
import static io.capstan.server.strong.raft.RatisMember.TRANSFER;
import static io.capstan.server.strong.raft.RatisMember.VOTED_FOR;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * The check that Ratis is the version that Capstan knows, and the steps for which Ratis has no
 * public API (docs/internals/ratis.md). To change a role or a vote, the caller holds the division's
 * monitor, as Ratis does. A step throws {@link IllegalStateException} if Ratis fails in it.
 */
public final class RatisInternals {
  /** The only version against whose source the hooks have been checked. */
  static final String VERSION = "3.3.0";

  /** A resource in each of Ratis's jars. Unlike a manifest, it survives the merging of jars. */
  static final String VERSION_FILE = "ratis-version.properties";

  private static final String ADVICE =
      "Use the libraries that came with this release of Capstan, and no other Ratis on the class"
          + " path. To upgrade Ratis, follow docs/internals/ratis.md.";

  private RatisInternals() {}

  /**
   * Checks Ratis's version, every {@link RatisMember} and the switches of the hooks. Nodes and
   * tools call this before they touch a data directory.
   *
   * @throws IOException with a message for the operator, if Ratis must not be used
   */
  public static void requireSupported() throws IOException {
    Optional<String> error = RatisHook.propertyError();
    if (error.isPresent()) {
      throw new IOException(error.get());
    }
    List<String> problems = new ArrayList<>();
    Set<String> versions = versions();
    if (!versions.equals(Set.of(VERSION))) {
      String found = versions.isEmpty() ? "unknown" : String.join(" and ", versions);
      problems.add("its version is %s instead of %s".formatted(found, VERSION));
    }
    for (RatisMember member : RatisMember.values()) {
      if (member.isMissing()) {
        problems.add("it lacks " + member.describe());
      }
    }
    if (!problems.isEmpty()) {
      throw new IOException(
          "Cannot use this Apache Ratis: %s. %s".formatted(String.join("; ", problems), ADVICE));
    }
  }

  private static Set<String> versions() throws IOException {
    Set<String> versions = new TreeSet<>();
    for (URL file :
        Collections.list(RaftServer.class.getClassLoader().getResources(VERSION_FILE))) {
      try (InputStream text = file.openStream()) {
        Properties properties = new Properties();
        properties.load(text);
        versions.add(properties.getProperty("version", "unknown"));
      }
    }
    return versions;
  }

  /**
   * Opens a starting replica's log, which is Ratis's next step after initializing the state
   * machine. The log then keeps the term and vote in the given storage.
   */
  static void openLog(RaftServer.Division replica, RaftStorage storage) {
    LOG_STORAGE.set(((Supplier<?>) LOG_SUPPLIER.get(STATE.get(replica))).get(), storage);
  }

  /** Starts an election, beginning with the pre-vote phase. */
  static void changeToCandidate(RaftServer.Division replica) {
    boolean skipPreVote = false;
    CHANGE_TO_CANDIDATE.call(replica, skipPreVote);
  }

  /** Returns the peer that the replica has voted for in its current term, or null. */
  public static @Nullable RaftPeerId votedFor(RaftServer.Division replica) {
    return (RaftPeerId) VOTED_FOR.call(STATE.get(replica));
  }

  /** Enters a term as a follower, and persists a vote in that term. */
  public static void grantVote(RaftServer.Division replica, long term, RaftPeerId candidate) {
    boolean allowListener = false;
    CHANGE_TO_FOLLOWER.call(replica, term, allowListener, "candidate:" + candidate);
    Object state = STATE.get(replica);
    GRANT_VOTE.call(state, candidate);
    PERSIST_VOTE.call(state);
  }

  /**
   * Makes the replica's next election wait until its vote requests have ended. Ratis then applies
   * its first-election timeout, which is configured to be long, until the candidacy is over.
   */
  public static void awaitAllVotes(RaftServer.Division replica) {
    ((AtomicBoolean) FIRST_ELECTION.get(replica)).set(true);
  }

  /** Ends a leadership if no majority has replied within the maximum election timeout. */
  public static void checkLeadership(LeaderState leader) {
    CHECK_LEADERSHIP.call(leader);
  }

  /** Returns a test for a leadership transfer in progress, during which the log must not grow. */
  static BooleanSupplier transferring(RaftServer.Division replica) {
    var pending = (AtomicReference<?>) PENDING_TRANSFER.get(TRANSFER.get(replica));
    return () -> pending.get() != null;
  }

  /** Returns a follower's last contact, which Ratis publishes only while a leader is known. */
  static Optional<Timestamp> lastContact(RaftServer.Division replica) {
    Object follower = ((AtomicReference<?>) FOLLOWER.get(ROLE.get(replica))).get();
    return Optional.ofNullable(follower).map(state -> (Timestamp) LAST_CONTACT.get(state));
  }

  /** Returns a candidate's election, or null. Every change of role ends the election. */
  static @Nullable Object election(RaftServer.Division replica) {
    return ((AtomicReference<?>) ELECTION.get(ROLE.get(replica))).get();
  }
}
