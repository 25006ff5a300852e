package io.capstan.jepsen.upgrade;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery;
import io.capstan.jepsen.checker.feed.MirrorChecker;
import io.capstan.jepsen.lab.feed.Mirror;
import io.capstan.protocol.Feature;
import io.capstan.v1.AlterKeyspaceRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * The check that a change feed is refused during an upgrade, and afterward mirrors the old rows and
 * the writes of both releases' clients. Not thread-safe.
 */
final class FeedCheck {
  private final CapstanClient client;
  private final Keyspace rows;
  private final boolean isNew;
  private Optional<Mirror> mirror = Optional.empty();

  /** Creates the check while all nodes run the earlier release. */
  FeedCheck(CapstanClient client) {
    this.client = client;
    this.rows = client.keyspace(ClientTeller.KEYSPACE);
    this.isNew =
        !Feature.CHANGE_FEEDS.isIn(client.cluster().toCompletableFuture().join().toProto());
  }

  /** Tries to turn the feed on before the upgrade is finished, and returns the problem, if any. */
  Optional<String> expectRefusal() {
    if (!isNew) {
      return Optional.empty();
    }
    try {
      enableFeed();
      return Optional.of("a change feed was accepted before the upgrade was finished");
    } catch (CompletionException e) {
      return Optional.of(CapstanException.from(e))
          .filter(refusal -> refusal.failure() != Failure.VERSION_UNSUPPORTED)
          .map(refusal -> "a change feed was refused with the wrong error: " + refusal);
    }
  }

  /** Turns the feed on, and starts to scan and follow it. */
  void start() {
    enableFeed();
    mirror = Optional.of(new Mirror(rows.async().watches(), Mirror.beforeScan(rows)));
    mirror.get().resume();
  }

  private void enableFeed() {
    var unused =
        client
            .admin()
            .alterKeyspace(
                AlterKeyspaceRequest.newBuilder()
                    .setName(rows.name())
                    .setFeedRetentionMillis(Duration.ofHours(1).toMillis())
                    .build())
            .toCompletableFuture()
            .join();
  }

  /** Compares the mirror, if it was started, with a scan. Call after the last write. */
  Optional<Verdict> judge() {
    return mirror.map(started -> {
      try (started) {
        Verdict caughtUp = started.catchUp(Mirror.now(rows));
        List<Delivery> events = started.events();
        long transactional =
            events.stream().filter(event -> !event.transaction().isEmpty()).count();
        Verdict followed =
            new Verdict(
                transactional > 0 ? Verdict.Kind.VALID : Verdict.Kind.UNKNOWN,
                "%d events, %d of them from transfers".formatted(events.size(), transactional));
        return Verdict.worst(
            List.of(followed, caughtUp, MirrorChecker.equalsScan(events, Mirror.scan(rows))));
      }
    });
  }
}
