package io.capstan.client.shell.interactive;

import com.google.protobuf.ByteString;
import io.capstan.client.shell.CommandFailed;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import io.capstan.v1.SliceRange;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/** The {@code explain} output for an EVENTUAL keyspace, which uses R and W quorums. */
record EventualExplanation(
    Explanation to, RequestDescription request, Keyspace keyspace, SessionToken session) {
  private static final String SEEN_MAYBE =
      "session: too many keys seen to track this one, so all replicas must answer";

  void explain() {
    request.bytes().ifPresentOrElse(this::explainKey, this::explainScan);
  }

  private void explainKey(byte[] key) {
    int slice = KeySlices.ofUserKey(keyspace, ByteString.copyFrom(key));
    GetClusterResponse cluster = to.view().toProto();
    if (slice >= cluster.getSliceReplicasCount()) {
      throw CommandFailed.unavailable(
          to.view().answeredBy() + " did not report the placement of the slices",
          "see: kv admin node list");
    }
    List<String> replicas = cluster.getSliceReplicas(slice).getReplicasList();
    to.line("key", "'%s' is in slice %d of %d", request.key(), slice, Token.SLICES);
    to.line("replicas", "%s: N = %d, no leader", to.nodes(replicas), replicas.size());
    if (request.isStrongOnly()) {
      to.line(
          "refused",
          "%s requires ordered writes, which only STRONG keyspaces have",
          request.verb());
      return;
    }
    explainCoordinator(replicas);
    if (request.isWrite()) {
      explainWrite(replicas);
    } else {
      explainRead(key, replicas);
    }
  }

  private void explainCoordinator(List<String> replicas) {
    String wanted = request.node().orElse("");
    if (replicas.size() == 1) {
      to.line("asks", "%s, the only replica", to.node(replicas.get(0)));
    } else if (replicas.contains(wanted)) {
      to.line("asks", "%s, as requested, which forwards to the other replicas", to.node(wanted));
    } else if (!to.explainNearest(request.region(), replicas)) {
      to.line(
          "asks",
          "%s, the less busy of two, which forwards to the other replicas",
          Explanation.anyOf(replicas.stream().map(to::node).toList()));
    }
  }

  private void explainWrite(List<String> holders) {
    int replicas = holders.size();
    KeyspaceOptions options = keyspace.getOptions();
    Optional<RegionalExplanation> regional = regional(options.getWriteQuorum(), holders);
    if (regional.isPresent() && regional.get().explainRefusal()) {
      return;
    }
    int needed =
        regional.map(RegionalExplanation::size).orElse(needed(options.getWriteQuorum(), replicas));
    if (keyspace.getLinearizableRegister()) {
      to.line(
          "level",
          "strong: reads the highest stamp from a majority, then writes with a higher one");
      if (EnumSet.of(Quorum.QUORUM_ONE, Quorum.QUORUM_LOCAL_MAJORITY)
          .contains(effective(options.getWriteQuorum()))) {
        to.line("refused", "linearizable registers are written to a majority at least");
        return;
      }
    } else {
      to.line(
          "level",
          keyspace.getSiblings()
              ? "none: the write replaces the values that its writer has read"
              : "none: the write with the highest stamp wins");
    }
    if (needed < options.getMinWrite()) {
      to.line(
          "refused", "W = %d is below the keyspace's min_write %d", needed, options.getMinWrite());
      return;
    }
    if (regional.isPresent()) {
      to.line("quorum", "W = %s have it before the answer", regional.get().text());
      return;
    }
    to.line(
        "quorum",
        "W = %d of %d replicas have it before the answer%s; %d may be down",
        needed,
        replicas,
        options.getSyncIntervalMillis() == 0
            ? ", on disk"
            : ", on disk within " + options.getSyncIntervalMillis() + " ms",
        replicas - needed);
  }

  private void explainRead(byte[] key, List<String> holders) {
    int replicas = holders.size();
    Level level = Explanation.level(request, keyspace);
    if (level == Level.LEVEL_STRONG && !keyspace.getLinearizableRegister()) {
      to.line("refused", "an EVENTUAL keyspace has no reads at level strong");
      return;
    }
    boolean seenMaybe = level == Level.LEVEL_SESSION && mayHaveSeen(key);
    int needed = seenMaybe ? replicas : readQuorum(level, replicas);
    to.line("level", "%s", seenMaybe ? SEEN_MAYBE : guarantee(level));
    if (!seenMaybe && explainRegionalRead(level, holders)) {
      return;
    }
    to.line(
        "quorum",
        "R = %d of %d replicas answer, %s; %d may be down",
        needed,
        replicas,
        keyspace.getSiblings() ? "and all siblings are shown" : "the highest stamp wins",
        replicas - needed);
  }

  /** Returns true if the session has no exact entry for the key but may have evicted one. */
  private boolean mayHaveSeen(byte[] key) {
    long hash = KeySlices.sessionHash(keyspace.getIncarnation(), ByteString.copyFrom(key));
    return session.exact(keyspace.getIncarnation(), hash).isEmpty()
        && session.evictedIn(keyspace.getIncarnation()).isPresent();
  }

  private static String guarantee(Level level) {
    return switch (level) {
      case LEVEL_STRONG -> "strong: linearizable; the row is on a majority before it is returned";
      case LEVEL_BOUNDED -> "bounded: the read quorum overlaps every acknowledged write";
      case LEVEL_EVENTUAL -> "eventual: whatever the queried replicas have";
      default ->
          "session: queries more replicas until the row is as recent as the session has seen";
    };
  }

  private int readQuorum(Level level, int replicas) {
    KeyspaceOptions options = keyspace.getOptions();
    int needed = needed(options.getReadQuorum(), replicas);
    boolean registers = keyspace.getLinearizableRegister();
    if (level == Level.LEVEL_STRONG || (level == Level.LEVEL_BOUNDED && registers)) {
      return Math.max(needed, replicas / 2 + 1);
    }
    if (level == Level.LEVEL_BOUNDED) {
      return Math.max(needed, replicas - Math.max(1, options.getMinWrite()) + 1);
    }
    return level == Level.LEVEL_SESSION && session.hasSettled(keyspace.getIncarnation())
        ? Math.max(needed, replicas / 2 + 1)
        : needed;
  }

  /** Explains what regions add to a read, and returns true if that includes its quorum. */
  private boolean explainRegionalRead(Level level, List<String> replicas) {
    if (level == Level.LEVEL_SESSION && to.view().hasRegionalQuorums()) {
      to.line(
          "regions",
          "also reads the local or global majorities that this session has recently used");
      if (effective(keyspace.getOptions().getReadQuorum()) == Quorum.QUORUM_ONE
          && session.latestMark(keyspace.getIncarnation()).isPresent()) {
        to.line(
            "quorum",
            "R = a majority, which is local if the keyspace or the session writes locally");
        return true;
      }
    }
    Optional<RegionalExplanation> regional =
        regional(keyspace.getOptions().getReadQuorum(), replicas);
    if (regional.isEmpty()) {
      return false;
    }
    if (!regional.get().explainRefusal()) {
      boolean overlapsAll = level == Level.LEVEL_STRONG || level == Level.LEVEL_BOUNDED;
      to.line(
          "quorum",
          "R = %s%s",
          regional.get().text(),
          overlapsAll ? ", and " + readQuorum(level, replicas.size()) + " in all" : "");
    }
    return true;
  }

  private Optional<RegionalExplanation> regional(Quorum configured, List<String> replicas) {
    return Optional.of(effective(configured))
        .filter(RegionalQuorums::isRegional)
        .map(quorum -> new RegionalExplanation(to, quorum, request.region(), replicas));
  }

  private Quorum effective(Quorum configured) {
    boolean lacksRegion = configured == Quorum.QUORUM_LOCAL_MAJORITY && request.region().isEmpty();
    return request
        .quorum()
        .map(name ->
            io.capstan.client.Quorum.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'))
                .proto())
        .filter(requested -> requested != Quorum.QUORUM_UNSPECIFIED)
        .orElse(lacksRegion ? Quorum.QUORUM_EACH_MAJORITY : configured);
  }

  private int needed(Quorum configured, int replicas) {
    return switch (effective(configured)) {
      case QUORUM_ONE -> 1;
      case QUORUM_ALL -> replicas;
      default -> replicas / 2 + 1;
    };
  }

  private void explainScan() {
    boolean strongRequested = request.level().kind().proto() == Level.LEVEL_STRONG;
    Level configured = Explanation.level(request, keyspace);
    if (strongRequested
        || (configured == Level.LEVEL_STRONG && !keyspace.getLinearizableRegister())) {
      to.line("refused", "an EVENTUAL keyspace cannot be scanned at level strong");
      return;
    }
    Level level = configured == Level.LEVEL_STRONG ? Level.LEVEL_SESSION : configured;
    GetClusterResponse cluster = to.view().toProto();
    int slices = cluster.getSliceReplicasCount();
    SliceRange scanned = ShardLayout.slicesOf(keyspace, request.scanned());
    if (scanned.getCount() == 1) {
      List<String> holders = cluster.getSliceReplicas(scanned.getFirst()).getReplicasList();
      to.line("key", "one tag: only slice %d of %d takes part", scanned.getFirst(), slices);
      to.line(
          "asks",
          "%s, a page at a time",
          Explanation.anyOf(holders.stream().map(to::node).toList()));
    } else {
      to.line("key", "every key: %d of %d slices take part", slices, slices);
      to.line("asks", "a node for each set of replicas, a page at a time, and merges by key");
    }
    to.line("level", "%s for each page separately", Explanation.name(level));
    int incarnation = keyspace.getIncarnation();
    boolean seen =
        IntStream.range(scanned.getFirst(), SliceRanges.end(scanned))
            .anyMatch(slice -> session.hasKeyIn(incarnation, slice));
    if (level == Level.LEVEL_SESSION && seen) {
      to.line(
          "quorum",
          "all replicas, as the session has seen rows that fewer than a majority had; 0 may be"
              + " down");
      return;
    }
    if (slices > 0
        && explainRegionalRead(
            level, cluster.getSliceReplicas(scanned.getFirst()).getReplicasList())) {
      return;
    }
    int replicas = slices == 0 ? 0 : cluster.getSliceReplicas(0).getReplicasCount();
    int needed = readQuorum(level, replicas);
    to.line(
        "quorum",
        "the rows of R = %d of %d replicas of each slice; %d may be down",
        needed,
        replicas,
        replicas - needed);
  }
}
