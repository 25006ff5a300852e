package shop;

import io.capstan.Keyspace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** A client that keeps all processes together within a partner's limit of ten calls per hour. */
public final class PartnerApi {
  private final io.capstan.RateLimiter limiter;

  public PartnerApi(Keyspace<String, String> coordination, String partner) {
    this.limiter = coordination.rateLimiter(partner, 10, Duration.ofHours(1));
  }

  /** Makes the call, or returns empty if the rate limit has been reached. */
  public <T> Optional<T> call(Supplier<T> request) {
    return limiter.tryAcquire() ? Optional.of(request.get()) : Optional.empty();
  }
}
