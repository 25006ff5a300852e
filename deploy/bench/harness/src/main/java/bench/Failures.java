package bench;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A counter of failed operations that remembers the latest failure. Thread-safe. */
final class Failures {
  private final AtomicInteger count = new AtomicInteger();
  private volatile @Nullable Throwable last;

  void add(Throwable failure) {
    last = failure;
    count.incrementAndGet();
  }

  void addAll(Failures others) {
    if (others.count() > 0) {
      last = others.last;
      count.addAndGet(others.count());
    }
  }

  int count() {
    return count.get();
  }

  Optional<String> last() {
    return Optional.ofNullable(last).map(Throwable::toString);
  }
}
