package io.capstan.server.frontend.rest.crdt;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import io.capstan.crdt.LeasedTotal;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TotalPoolTest {
  private static final Duration LEASE = Duration.ofHours(1);

  private final TotalPool pool = new TotalPool(2);

  @Test
  void aTotalIsReplacedBeforeItsFirstLeaseEnds() {
    LeasedTotal first = add("a", 0);

    assertSame(first, add("a", 29));
    assertNotSame(first, add("a", 31));
  }

  @Test
  void theLeastRecentlyUsedCounterIsEvicted() {
    LeasedTotal a = add("a", 0);
    LeasedTotal b = add("b", 0);
    add("a", 0);
    add("c", 0);

    assertSame(a, add("a", 0));
    assertNotSame(b, add("b", 0));
  }

  private LeasedTotal add(String key, long minute) {
    var counter = TotalPool.Counter.of(1, ByteString.copyFromUtf8(key));
    long millis = minute * 60_000;
    LeasedTotal total = pool.borrow(counter, 1, millis);
    total.sent(total.next(total.value() + 1, millis, LEASE), LEASE, true, false);
    pool.release(counter, total);
    return total;
  }
}
