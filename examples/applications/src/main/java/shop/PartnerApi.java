package shop;

import io.capstan.Keyspace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Keeps all processes together within the ten calls an hour that a partner allows. */
public final class PartnerApi {
  private final io.capstan.RateLimiter limiter;

  public PartnerApi(Keyspace<String, String> coordination, String partner) {
    this.limiter = coordination.rateLimiter(partner, 10, Duration.ofHours(1));
  }

  /** Empty: try later. */
  public <T> Optional<T> call(Supplier<T> request) {
    return limiter.tryAcquire() ? Optional.of(request.get()) : Optional.empty();
  }
}
