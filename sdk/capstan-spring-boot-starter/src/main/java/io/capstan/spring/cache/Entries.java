package io.capstan.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.AsyncKeyspace;
import io.capstan.Conditional;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.Version;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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
record Entries(Outage outage, Guards guards, String prefix, Duration ttl, boolean blocking) {
  private static final int ATTEMPTS_MAX = 100;

  CompletableFuture<Optional<byte[]>> read(Address at) {
    String guard = at.guard();
    if (guard == null) {
      return get(at.row());
    }
    return get(guard)
        .thenCompose(claims ->
            guards.validRow(at, claims).map(this::get).orElse(completedFuture(Optional.empty())));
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
      Optional<byte[]> present = Stages.join(read(at)).filter(usable);
      if (present.isPresent()) {
        return present;
      }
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
    if (!guards.validRow(at, Stages.join(get(guard))).equals(Optional.of(at.row()))) {
      outdated.ifPresent(row -> now(at.row(), true, rows -> rows.delete(at.row(), row.version())));
      Stages.join(updateGuard(at, guard, List.of(at.claim())));
    }
  }

  /** Removes the entry of a key and of all equal keys. The result is whether there was one. */
  CompletableFuture<Boolean> remove(Address at) {
    CompletableFuture<Boolean> removed =
        at.guard() == null
            ? delete(at.row())
            : updateGuard(at, at.guard(), List.of()).thenCompose(guard -> deleteGuarded(at, guard));
    return removed.thenCompose(existed -> deleteFormerRow(at).thenApply(former -> existed));
  }

  CompletableFuture<Boolean> clear() {
    return send(prefix, true, rows -> rows.deletePrefix(prefix), rows -> rows.deletePrefix(prefix))
        .thenApply(count -> count > 0);
  }

  /** Deletes the key's own row, which release 4 reads, and that of the equal key with the entry. */
  private CompletableFuture<Boolean> deleteGuarded(Address at, Optional<byte[]> formerGuard) {
    String valid = guards.validRow(at, formerGuard).orElse(null);
    return delete(at.row())
        .thenCompose(own ->
            valid == null || valid.equals(at.row())
                ? completedFuture(own && valid != null)
                : delete(valid));
  }

  private CompletableFuture<Boolean> claim(Address at) {
    return at.guard() == null
        ? deleteFormerRow(at)
        : updateGuard(at, at.guard(), List.of(at.claim())).thenCompose(old -> deleteFormerRow(at));
  }

  /**
   * Replaces the claims of a key and of all that may equal it. After a conflict it drops the other
   * claims too, which is always safe. The result is the guard's previous value.
   */
  private CompletableFuture<Optional<byte[]>> updateGuard(
      Address at, String guard, List<String> own) {
    return send(guard, false, rows -> rows.entry(guard), rows -> rows.entry(guard))
        .thenCompose(found ->
            found
                .map(old -> keepUnrelatedClaims(at, old, own))
                .orElse(completedFuture(false))
                .thenCompose(kept -> kept ? completedFuture(null) : put(guard, Guards.encode(own)))
                .thenApply(version -> found.map(Entry::value)));
  }

  private CompletableFuture<Boolean> keepUnrelatedClaims(
      Address at, Entry<String, byte[]> old, List<String> own) {
    List<String> claims = new ArrayList<>(own);
    claims.addAll(guards.unrelatedClaims(at, old.value()));
    byte[] value = Guards.encode(claims);
    return send(
            old.key(),
            true,
            rows -> rows.replace(old.key(), old.version(), value, ttl),
            rows -> rows.replace(old.key(), old.version(), value, ttl))
        .thenApply(Conditional::applied);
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
    Instant sent = Instant.now();
    return Stages.of(() -> request.apply(rows.async()))
        .whenComplete(
            (value, failure) -> outage.observe(rows, row, write, sent, Stages.cause(failure)));
  }

  private <T> T now(String row, boolean write, Function<Keyspace<String, byte[]>, T> request) {
    Keyspace<String, byte[]> rows = outage.rows();
    Instant sent = Instant.now();
    try {
      T result = request.apply(rows);
      outage.observe(rows, row, write, sent, null);
      return result;
    } catch (RuntimeException e) {
      outage.observe(rows, row, write, sent, e);
      throw e;
    }
  }
}
