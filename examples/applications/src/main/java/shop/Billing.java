package shop;

import io.capstan.FencedLock;
import io.capstan.Hold;
import io.capstan.Keyspace;
import java.time.Duration;

/**
 * A service that assigns gapless invoice numbers from any number of processes, using a ledger
 * outside Capstan.
 */
public final class Billing {
  private final FencedLock lock;
  private final Ledger ledger;

  /** An external store that rejects any fencing token lower than the highest one it has seen. */
  public static final class Ledger {
    private long token;
    private long last;

    synchronized long last(long holder) {
      admit(holder);
      return last;
    }

    synchronized void add(long number, long holder) {
      admit(holder);
      last = number;
    }

    private void admit(long holder) {
      if (holder < token) {
        throw new IllegalStateException("the lock was lost");
      }
      token = holder;
    }
  }

  public Billing(Keyspace<String, String> coordination, Ledger ledger) {
    this.lock = coordination.lock("billing", Duration.ofSeconds(10));
    this.ledger = ledger;
  }

  /** Returns the number of a new invoice. */
  public long invoice() {
    try (Hold hold = lock.acquire()) {
      long number = ledger.last(hold.token()) + 1;
      ledger.add(number, hold.token());
      return number;
    }
  }
}
