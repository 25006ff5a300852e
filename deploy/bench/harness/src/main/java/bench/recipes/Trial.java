package bench.recipes;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Hold;
import io.capstan.Keyspace;
import io.capstan.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/** One run of a recipe on a fresh key, with the check of its result. Thread-safe. */
interface Trial {
  Duration TTL = Duration.ofMinutes(1);

  /** Makes one call. Returns false if there was no work left. */
  boolean call(Capstan client);

  /** Throws if the stored state contradicts the calls that succeeded or had an unknown outcome. */
  default void verify(Capstan client, long successes, long unknown) {}

  static Keyspace<String, Long> rows(Capstan client) {
    return client.keyspace("strong", Codec.utf8(), Codec.number());
  }

  static Keyspace<String, Long> coordination(Capstan client) {
    return client.keyspace("coordination", Codec.utf8(), Codec.number());
  }

  private static boolean require(boolean condition, String violation) {
    if (!condition) {
      throw new IllegalStateException(violation);
    }
    return true;
  }

  static Trial rateLimiter(String key) {
    return client ->
        require(
            rows(client).rateLimiter(key, 1_000_000, Duration.ofSeconds(1)).tryAcquire(),
            "a permit was refused below the limit");
  }

  static Trial getOrLoad(String key) {
    return client ->
        require(
            rows(client).getOrLoad(key, missing -> 7L, Duration.ofMillis(50)) == 7,
            "getOrLoad returned a value that was not loaded");
  }

  static Trial getAndTouch(String key, Capstan writer) {
    rows(writer).put(key, 7L, TTL);
    return client ->
        require(rows(client).getAndTouch(key, TTL).equals(Optional.of(7L)), "the row was lost");
  }

  static Trial lock(String key) {
    AtomicLong token = new AtomicLong();
    return client -> {
      try (Hold hold = coordination(client).lock(key, Duration.ofSeconds(10)).acquire()) {
        return require(
            token.getAndSet(hold.token()) < hold.token(), "a fencing token did not rise");
      }
    };
  }

  /** Increments of one counter. */
  record Update(String key) implements Trial {
    @Override
    public boolean call(Capstan client) {
      return rows(client).update(key, old -> Optional.of(old.orElse(0L) + 1)).isPresent();
    }

    @Override
    public void verify(Capstan client, long successes, long unknown) {
      long count = rows(client).at(Level.STRONG).get(key).orElse(0L);
      require(
          count >= successes && count <= successes + unknown,
          "the count is %d after %d updates".formatted(count, successes));
    }
  }

  /** Workers with empty handlers that drain a backlog. */
  record Drain(String key, Set<Long> backlog) implements Trial {
    static Drain of(String key, Capstan producer, long items)
        throws InterruptedException, ExecutionException {
      Drain drain = new Drain(key, ConcurrentHashMap.newKeySet());
      AtomicLong added = new AtomicLong();
      Recipes.inParallel(
          64,
          thread -> {
            for (long item = added.getAndIncrement();
                item < items;
                item = added.getAndIncrement()) {
              coordination(producer).within(TTL).queue(key).add(item);
              drain.backlog.add(item);
            }
          });
      return drain;
    }

    @Override
    public boolean call(Capstan client) {
      var item = coordination(client).queue(key).take(TTL, Duration.ZERO);
      return item.isPresent()
          && require(backlog.remove(item.get().value()), "an item was delivered twice")
          && require(item.get().done(), "an item returned before its timeout");
    }

    @Override
    public void verify(Capstan client, long successes, long unknown) {
      require(backlog.isEmpty(), backlog.size() + " items were not delivered");
    }
  }
}
