package io.capstan.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.AsyncKeyspace;
import io.capstan.Conditional;
import io.capstan.Keyspace;
import io.capstan.Version;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The requests that read and write the entries of one cache.
 *
 * @param blocking whether each method blocks and returns a completed future. Such calls do not
 *     depend on the client's callback executor, whose threads may be the callers.
 */
record Entries(Outage outage, String prefix, Duration ttl, boolean blocking) {
  private static final int ATTEMPTS_MAX = 100;
  private static final byte[] BLANK = {};

  CompletableFuture<Optional<byte[]>> read(Address at) {
    String guard = at.guard();
    if (guard == null) {
      return get(at.row());
    }
    return get(guard)
        .thenCompose(
            claim -> admits(claim, at) ? get(at.row()) : completedFuture(Optional.empty()));
  }

  /** Writes the value before the guard, which would otherwise revive an evicted value. */
  CompletableFuture<Boolean> write(Address at, byte[] value) {
    return put(at.row(), value).thenCompose(version -> claim(at));
  }

  /**
   * Writes a value unless the key has a usable one, which is then returned. Blocks.
   *
   * @param usable tells whether a stored value can be decoded
   */
  Optional<byte[]> writeIfAbsent(Address at, byte[] value, Predicate<byte[]> usable) {
    if (at.guard() != null) {
      takeOver(at, at.guard());
    }
    String row = at.row();
    Conditional<byte[]> result = now(row, true, rows -> rows.putIfAbsent(row, value, ttl));
    for (int attempt = 1; !result.applied(); attempt++) {
      if (result.present().filter(usable).isPresent()) {
        return result.present();
      } else if (attempt == ATTEMPTS_MAX) {
        throw new IllegalStateException(
            "another application keeps writing undecodable entries under "
                + prefix
                + "; give each its own capstan.cache.keyspace");
      }
      Optional<Version> unusable =
          result.present().isPresent() ? result.version() : Optional.empty();
      result =
          unusable.isPresent()
              ? now(row, true, rows -> rows.replace(row, unusable.get(), value, ttl))
              : now(row, true, rows -> rows.putIfAbsent(row, value, ttl));
    }
    Stages.join(claim(at));
    return Optional.empty();
  }

  /** Claims the guard for an absent entry. The version spares a concurrent caller's new value. */
  private void takeOver(Address at, String guard) {
    var outdated = now(at.row(), false, rows -> rows.entry(at.row()));
    if (!admits(Stages.join(get(guard)), at)) {
      outdated.ifPresent(row -> now(at.row(), true, rows -> rows.delete(at.row(), row.version())));
      Stages.join(put(guard, at.claim()));
    }
  }

  /** Removes the entry of a key and of all equal keys. The result is whether there was one. */
  CompletableFuture<Boolean> remove(Address at) {
    String guard = at.guard();
    CompletableFuture<Boolean> removed;
    if (guard == null) {
      removed = delete(at.row());
    } else {
      removed =
          send(
                  guard,
                  true,
                  r -> r.getAndSet(guard, BLANK, ttl),
                  r -> r.getAndSet(guard, BLANK, ttl))
              .thenCompose(
                  claim ->
                      delete(at.row())
                          .thenApply(own -> admits(claim, at) ? own : claim.get().length > 0));
    }
    return removed.thenCompose(existed -> deleteFormerRow(at).thenApply(former -> existed));
  }

  CompletableFuture<Boolean> clear() {
    return send(prefix, true, rows -> rows.deletePrefix(prefix), rows -> rows.deletePrefix(prefix))
        .thenApply(count -> count > 0);
  }

  private static boolean admits(Optional<byte[]> claim, Address at) {
    return claim.isEmpty() || Arrays.equals(claim.get(), at.claim());
  }

  private CompletableFuture<Boolean> claim(Address at) {
    return at.guard() == null
        ? deleteFormerRow(at)
        : put(at.guard(), at.claim()).thenCompose(version -> deleteFormerRow(at));
  }

  /** Keeps instances of release 4 from reading an outdated value during a deployment. */
  private CompletableFuture<Boolean> deleteFormerRow(Address at) {
    return at.formerRow() == null ? completedFuture(false) : delete(at.formerRow());
  }

  private CompletableFuture<Optional<byte[]>> get(String row) {
    return send(row, false, rows -> rows.get(row), rows -> rows.get(row));
  }

  private CompletableFuture<Version> put(String row, byte[] value) {
    return send(row, true, rows -> rows.put(row, value, ttl), rows -> rows.put(row, value, ttl));
  }

  private CompletableFuture<Boolean> delete(String row) {
    return send(row, true, rows -> rows.delete(row), rows -> rows.delete(row));
  }

  private <T> CompletableFuture<T> send(
      String row,
      boolean write,
      Function<Keyspace<String, byte[]>, T> blockingRequest,
      Function<AsyncKeyspace<String, byte[]>, CompletableFuture<T>> request) {
    if (blocking) {
      return Stages.of(() -> completedFuture(now(row, write, blockingRequest)));
    }
    Keyspace<String, byte[]> rows = outage.rows();
    return Stages.of(() -> request.apply(rows.async()))
        .whenComplete((value, failure) -> outage.observe(rows, row, write, Stages.cause(failure)));
  }

  private <T> T now(String row, boolean write, Function<Keyspace<String, byte[]>, T> request) {
    Keyspace<String, byte[]> rows = outage.rows();
    try {
      return request.apply(rows);
    } catch (RuntimeException e) {
      outage.observe(rows, row, write, e);
      throw e;
    }
  }
}
