package bench;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * An adapter for the case {@code transfer}, which moves amounts between random accounts in
 * transactions. Accounts may be overdrawn, so every transfer writes. The property {@code accounts}
 * is their number. Thread-safe.
 */
public abstract class Bank extends BlockingAdapter {
  static final long OPENING_BALANCE = 1_000;

  private static final int AMOUNT_MAX = 100;

  private List<String> names;

  /** The change of each account's balance by acknowledged transfers. */
  private AtomicLongArray changes;

  private volatile boolean anyFailed;

  protected abstract void connect(Map<String, String> properties);

  /** Stores these balances, replacing those of an earlier run. */
  protected abstract void openAccounts(Map<String, Long> balances);

  /** Reads and then writes both balances in one transaction, which is repeated after a conflict. */
  protected abstract void transfer(String from, String to, long amount);

  /** Reads all balances. No transfer is in flight. */
  protected abstract Map<String, Long> balances();

  protected static long balance(Map<String, Long> balances, String account) {
    Long balance = balances.get(account);
    if (balance == null) {
      throw new IllegalStateException(account + " is missing");
    }
    return balance;
  }

  @Initializer
  @Override
  public final void open(Map<String, String> properties) {
    int count = Integer.parseInt(properties.getOrDefault("accounts", "10000"));
    if (count < 2) {
      throw new IllegalArgumentException("transfers need at least two accounts");
    }
    names = IntStream.range(0, count).mapToObj(number -> "account" + number).toList();
    changes = new AtomicLongArray(count);
    Map<String, Long> balances = new HashMap<>();
    names.forEach(name -> balances.put(name, OPENING_BALANCE));
    connect(properties);
    openAccounts(balances);
  }

  @Override
  public final CompletionStage<?> ycsb(String workload) {
    if (workload.equals(YCSB_LOAD)) {
      return completedFuture(true); // The accounts are already open.
    }
    ThreadLocalRandom random = ThreadLocalRandom.current();
    int from = random.nextInt(names.size());
    int to = (from + random.nextInt(1, names.size())) % names.size();
    long amount = random.nextInt(AMOUNT_MAX) + 1L;
    try {
      transfer(names.get(from), names.get(to), amount);
    } catch (RuntimeException e) {
      anyFailed = true;
      throw e;
    }
    changes.addAndGet(from, -amount);
    changes.addAndGet(to, amount);
    return completedFuture(true);
  }

  /** Checks the total, and also each balance unless a failed transfer has an unknown outcome. */
  @Override
  public final void check() {
    Map<String, Long> balances = balances();
    long total = names.stream().mapToLong(name -> balance(balances, name)).sum();
    require("the total", total, OPENING_BALANCE * names.size());
    for (int i = 0; i < names.size() && !anyFailed; i++) {
      require(names.get(i), balance(balances, names.get(i)), OPENING_BALANCE + changes.get(i));
    }
  }

  private static void require(String what, long actual, long expected) {
    if (actual != expected) {
      throw new IllegalStateException(what + " is " + actual + ", but should be " + expected);
    }
  }

  @Override
  protected final byte[] read(byte[] key) {
    throw new UnsupportedOperationException("this adapter has only transfers");
  }

  @Override
  protected final void write(byte[] key, byte[] value) {
    throw new UnsupportedOperationException("this adapter has only transfers");
  }
}
