package shop;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import java.time.Duration;

/** A limit on each user's requests per minute, counted across all processes of a service. */
public final class RateLimiter {
  private final Keyspace<String, Long> counts;
  private final long limit;

  public RateLimiter(Capstan client, long limit) {
    this.counts = client.keyspace("strong", Codec.utf8(), Codec.number());
    this.limit = limit;
  }

  /**
   * Returns true if the request is within the limit. A user's counter starts with the first request
   * and expires a minute later.
   */
  public boolean allows(String user) {
    return counts.increment("requests:" + user, 1, Duration.ofMinutes(1)) <= limit;
  }

  public static void main(String[] seeds) {
    try (Capstan client = Capstan.open(seeds)) {
      RateLimiter limiter = new RateLimiter(client, 5);
      for (int request = 1; request <= 7; request++) {
        System.out.println(request + (limiter.allows("ann") ? " is served" : " is one too many"));
      }
    }
  }
}
