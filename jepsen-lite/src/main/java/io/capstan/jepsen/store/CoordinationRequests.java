package io.capstan.jepsen.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.capstan.jepsen.workload.Coordination;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One process's {@link Coordination} requests, for any store. Not thread-safe. */
public final class CoordinationRequests implements AutoCloseable {
  private static final Set<String> VERBS =
      Set.of(
          "publish",
          "read-watched",
          "lock",
          "stall",
          "unlock",
          "read-holder",
          "grant",
          "renew",
          "revoke",
          "read-leased");

  private static final Duration STALL = Coordination.LEASE.plusMillis(1_500);

  private final Coordinator store;
  private final Duration limit;
  private @Nullable WatchedValues watched;

  /** The lease of the currently held lock, or 0 if none is held. */
  private long lease;

  /** Creates an instance that waits at most {@code limit} for its watch to catch up. */
  public CoordinationRequests(Coordinator store, Duration limit) {
    this.store = store;
    this.limit = limit;
  }

  public static boolean has(Request request) {
    return VERBS.contains(request.operation());
  }

  /**
   * Returns true if the request counts as failed when it gets no response. This applies to reads,
   * and to {@code lock}, because the client does not then consider itself the holder.
   */
  public static boolean failsDefinitely(Request request) {
    return request.operation().startsWith("read") || request.operation().equals("lock");
  }

  /** Sends the request and blocks for the reply. Exceptions from the store propagate unchanged. */
  public Reply call(Request request) {
    String key = request.key();
    String result = null;
    switch (request.operation()) {
      case "publish" -> store.put(key, String.valueOf(request.value()), 0);
      case "read-watched" -> {
        return readWatched(request);
      }
      case "lock" -> result = Long.toString(lock(key));
      case "stall", "unlock" -> {
        if (lease == 0) {
          return Reply.fail("NOT_HELD: the client does not hold the lock");
        } else if (request.operation().equals("stall")) {
          boolean unused = new Poll(Ticker.system(), STALL).pause();
        } else {
          unlock();
        }
      }
      case "read-holder" ->
          result = store.holder(key).stream().mapToObj(Long::toString).findFirst().orElse(null);
      case "grant" ->
          store.put(
              key, String.valueOf(request.value()), store.grant(leaseOf(key), Coordination.LEASE));
      case "renew" -> result = store.renew(leaseOf(key)) ? null : "false";
      case "revoke" -> store.revoke(leaseOf(key));
      case "read-leased" -> result = store.get(key).map(Coordinator.Row::value).orElse(null);
      default -> throw new IllegalArgumentException("no operation " + request.operation());
    }
    return Reply.ok(result, request.node(), "");
  }

  /** Derives the lease id from the key, so that the client's next process uses the same id. */
  private static long leaseOf(String key) {
    return (Hashing.sha256().hashString(key, UTF_8).asLong() >>> 1) | 1;
  }

  /**
   * Acquires the lock and returns its fencing token. The lease is never renewed, and is left to
   * expire after a failure.
   */
  private long lock(String name) {
    long granted = store.grant(0, Coordination.LEASE);
    long token = store.lock(name, granted);
    lease = granted;
    return token;
  }

  private void unlock() {
    long held = lease;
    lease = 0;
    store.revoke(held);
  }

  private Reply readWatched(Request request) {
    String key = request.key();
    if (watched == null) {
      int end = key.lastIndexOf(Coordination.WATCHED) + Coordination.WATCHED.length();
      watched = new WatchedValues(store, key.substring(0, end));
    }
    WatchedValues values = watched;
    long revision = store.get(key).map(Coordinator.Row::revision).orElse(0L);
    return values
        .of(key, revision, limit)
        .map(all ->
            Reply.ok("[" + String.join(" ", all) + "]", request.node(), "revision " + revision))
        .orElseGet(
            () -> Reply.fail("WATCH_BEHIND: the watch has not reached revision " + revision));
  }

  @Override
  public void close() {
    if (watched != null) {
      watched.close();
    }
  }
}
