package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.v1.WatchPosition;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.WatchPositions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The validation of a watch request, and its first reads. */
final class WatchStarts {
  private static final String MALFORMED =
      "the bookmark is malformed; send it exactly as it was received";

  private WatchStarts() {}

  /**
   * Returns the reads. One that has no position, or asks for {@code now}, starts at the present.
   */
  static List<ReadChanges> plan(
      ShardLayout layout, Keyspace keyspace, WatchRequest request, WatchPosition origin) {
    KeyRange keys = request.getKeys();
    Optional<WatchPosition> resume = validate(request, origin);
    if (keyspace.hasHistory()) {
      return ofHistory(layout.initialShardsOf(keyspace, keys).boxed().toList(), request, resume);
    }
    if (!FeedOptions.isOn(keyspace) && (resume.isEmpty() || !keyspace.hasFeed())) {
      throw unwatchable(keyspace);
    }
    require(request.getRevision() == 0, "a change feed has no revisions; omit revision");
    SliceRange slices = ShardLayout.slicesOf(keyspace, keys);
    FeedBookmark from =
        resume
            .map(at -> WatchPositions.feedOf(at, keyspace, keys))
            .orElse(FeedBookmarks.oldest(0, slices));
    return FeedBookmarks.divide(from, layout, keyspace).stream()
        .map(part -> FeedRead.newBuilder().setFrom(part))
        .map(read ->
            ReadChanges.newBuilder()
                .setKeys(keys)
                .setWantBefore(request.getWantBefore())
                .setFeed(read.setNow(resume.isEmpty()))
                .build())
        .toList();
  }

  /** Returns the position from which an EVENTUAL keyspace is watched. */
  static WatchPosition ofEventual(WatchRequest request, WatchPosition origin) {
    Optional<WatchPosition> resume = validate(request, origin);
    require(
        request.getStart() == WatchRequest.Start.START_NOW
            && resume.filter(WatchPositions::isScanning).isEmpty(),
        "an EVENTUAL keyspace has no change feed, so its watch cannot scan or start at the oldest change");
    require(request.getRevision() == 0, "an EVENTUAL keyspace has no revisions; omit revision");
    require(resume.isEmpty() || resume.get().getNodesCount() > 0, MALFORMED);
    return resume.orElse(origin);
  }

  /** Returns a position that names only the cluster and the keyspace. */
  static WatchPosition origin(ClusterState state, Keyspace keyspace) {
    return WatchPosition.newBuilder()
        .setClusterIncarnation(state.incarnation())
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .build();
  }

  /** Checks what all kinds of watch have in common, and returns the bookmark, if there is one. */
  private static Optional<WatchPosition> validate(WatchRequest request, WatchPosition origin) {
    KeyRange keys = request.getKeys();
    require(KeyRanges.contains(keys, keys.getStart()), "start must be less than end");
    require(request.getStart() != WatchRequest.Start.UNRECOGNIZED, "the start is unknown");
    return bookmark(request.getBookmark(), origin);
  }

  private static Optional<WatchPosition> bookmark(String text, WatchPosition origin) {
    if (text.isEmpty()) {
      return Optional.empty();
    }
    Optional<WatchPosition> position = WatchPositions.parse(text);
    require(position.isPresent(), MALFORMED);
    WatchPositions.requireOrigin(position.get(), origin);
    require(
        position.get().getScansCount() == 0,
        "the bookmark is within the scan of a keyspace with history; resume it with kv watch or Java");
    return position;
  }

  private static List<ReadChanges> ofHistory(
      List<Integer> shards, WatchRequest request, Optional<WatchPosition> resume) {
    require(
        request.getStart() == WatchRequest.Start.START_NOW,
        "only a change feed can start with a scan or at its oldest change; with history, use revision");
    require(
        resume.isPresent() || request.getRevision() <= 1 || shards.size() == 1,
        "each shard counts its own revisions; watch one key or one {tag}, or from revision 1");
    if (resume.isPresent() && !shards.stream().allMatch(resume.get()::containsShards)) {
      throw WatchPositions.ofOtherKeys();
    }
    List<ReadChanges> reads = new ArrayList<>();
    for (int shard : shards) {
      ReadChanges.Builder read =
          ReadChanges.newBuilder()
              .setShard(shard)
              .setKeys(request.getKeys())
              .setWantBefore(request.getWantBefore());
      if (resume.isPresent()) {
        read.setFrom(resume.get().getShardsOrThrow(shard));
      } else if (request.getRevision() != 0) {
        read.getFromBuilder().setRevision(request.getRevision());
      }
      reads.add(read.build());
    }
    return reads;
  }

  /** Returns the variant of a planned read that transfers no values. */
  static ReadChanges probe(ReadChanges planned) {
    FeedRead feed = planned.getFeed();
    return planned.hasFeed() && !feed.getNow()
        ? planned.toBuilder().setFeed(FeedBookmarks.probe(feed.getFrom())).build()
        : planned.toBuilder().setMaxBytes(1).build();
  }

  /** Returns the request for the first page, given the response to a {@link #probe}. */
  static ReadChanges resolve(ReadChanges planned, ChangesResult probe, WatchRequest.Start start) {
    if (!planned.hasFeed()) {
      return planned.hasFrom() ? planned : planned.toBuilder().setFrom(probe.getNext()).build();
    }
    FeedBookmark now = probe.getFeed().getNext();
    SliceRange slices = FeedBookmarks.span(now);
    FeedBookmark from =
        !planned.getFeed().getNow()
            ? FeedBookmarks.before(planned.getFeed().getFrom(), probe)
            : switch (start) {
              case START_OLDEST -> FeedBookmarks.oldest(now.getId(), slices);
              case START_SCAN -> FeedBookmarks.withScan(now);
              case START_NOW, UNRECOGNIZED -> now;
            };
    return planned.toBuilder().setFeed(FeedRead.newBuilder().setFrom(from)).build();
  }

  private static CapstanException unwatchable(Keyspace keyspace) {
    String advice =
        keyspace.getMode() == Mode.MODE_STRONG
            ? "turn on its change feed: kv keyspace alter %s --feed 24h"
                .formatted(keyspace.getName())
            : "an EVENTUAL keyspace can be watched only without siblings";
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED,
        "keyspace '%s' has neither a change feed nor history; %s"
            .formatted(keyspace.getName(), advice));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, message);
    }
  }
}
