package io.capstan.server.frontend.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.WaitingDrop;
import io.capstan.v1.WatchDropsRequest;
import io.capstan.v1.WatchDropsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The waits of this node's drops and replacements for the backup followers that poll it
 * (protocols/feed.md R29). Followers poll every node, so nothing is replicated. Thread-safe; stages
 * can complete on the timer's thread, and under this object's lock.
 */
public final class DropWaits {
  /** The longest wait, which leaves time for the drop within a client's default timeout of 5 s. */
  static final Duration LIMIT = Duration.ofSeconds(3);

  /** The time after its last poll for which a follower counts as running. */
  static final Duration LEASE = Duration.ofSeconds(3);

  static final Duration POLL = Duration.ofSeconds(1);
  static final int FOLLOWERS_MAX = 64;
  private static final Logger LOG = LoggerFactory.getLogger(DropWaits.class);

  private final Ticker ticker;
  private final Timers timers;
  private final RandomGenerator random;
  private final Map<Long, Follower> followers = new HashMap<>();

  private record Wait(WaitingDrop drop, CompletableFuture<Boolean> archived) {}

  private static final class Follower {
    final Map<Long, Wait> waits = new LinkedHashMap<>();
    List<String> keyspaces = List.of();
    long polledNanos;
    CompletableFuture<Boolean> wakeUp = completedFuture(true);
  }

  public DropWaits(Ticker ticker, Timers timers, RandomGenerator random) {
    this.ticker = ticker;
    this.timers = timers;
    this.random = random;
  }

  /**
   * Returns a stage that completes once all running followers of these keyspaces have archived
   * their changes so far, or after {@link #LIMIT}.
   */
  public synchronized CompletionStage<Void> awaitFollowers(List<String> keyspaces) {
    expire();
    List<CompletableFuture<Boolean>> all = new ArrayList<>();
    for (Follower follower : followers.values()) {
      List<String> archived =
          keyspaces.stream()
              .filter(name -> follower.keyspaces.isEmpty() || follower.keyspaces.contains(name))
              .toList();
      if (!archived.isEmpty()) {
        all.add(ask(follower, archived));
      }
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> {
          if (!all.stream().allMatch(CompletableFuture::join)) {
            LOG.warn(
                "Discarding the change feeds of {}, although a backup follower has not archived their last changes within {} s",
                keyspaces,
                LIMIT.toSeconds());
          }
        });
  }

  private CompletableFuture<Boolean> ask(Follower follower, List<String> keyspaces) {
    var drop = WaitingDrop.newBuilder().setId(random.nextLong()).addAllKeyspaces(keyspaces).build();
    var archived = timers.completeAfter(LIMIT, new CompletableFuture<Boolean>(), false);
    follower.waits.put(drop.getId(), new Wait(drop, archived));
    follower.wakeUp.complete(true);
    return archived;
  }

  /** Handles a follower's poll, which ends its previous one. */
  synchronized CompletionStage<WatchDropsResponse> poll(WatchDropsRequest request) {
    Follower follower = register(request);
    for (long id : request.getArchivedList()) {
      Wait wait = follower.waits.remove(id);
      if (wait != null) {
        wait.archived().complete(true);
      }
    }
    follower.wakeUp.complete(true);
    follower.wakeUp =
        request.getKnownList().containsAll(follower.waits.keySet())
            ? timers.completeAfter(POLL, new CompletableFuture<>(), false)
            : completedFuture(true);
    return follower.wakeUp.thenApply(woken -> waiting(follower));
  }

  private Follower register(WatchDropsRequest request) {
    expire();
    if (followers.size() >= FOLLOWERS_MAX && !followers.containsKey(request.getFollower())) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "%d backup followers are already running; stop some".formatted(FOLLOWERS_MAX));
    }
    Follower follower = followers.computeIfAbsent(request.getFollower(), id -> new Follower());
    follower.keyspaces = request.getKeyspacesList();
    follower.polledNanos = ticker.nanos();
    return follower;
  }

  private synchronized WatchDropsResponse waiting(Follower follower) {
    return WatchDropsResponse.newBuilder()
        .addAllDrops(
            follower.waits.values().stream()
                .filter(wait -> !wait.archived().isDone())
                .map(Wait::drop)
                .toList())
        .build();
  }

  private void expire() {
    long now = ticker.nanos();
    followers.values().removeIf(follower -> now - follower.polledNanos >= LEASE.toNanos());
    followers
        .values()
        .forEach(each -> each.waits.values().removeIf(wait -> wait.archived().isDone()));
  }
}
