package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.coordination.GuardChecker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.random.RandomGenerator;

/**
 * One client's requests on counters, sessions and locks in a {@link LibraryWorkload}. Not
 * thread-safe. Besides {@code read} and {@code increment}, the operations are:
 *
 * <ul>
 *   <li>{@code write-each} key value: starts a session, and writes the value to each of the key's
 *       {@link #SESSION_ROWS} with concurrent calls.
 *   <li>{@code read-session} key row: reads one of those rows in that session, at level SESSION.
 *       {@code read-resumed} first exports the session as text, and resumes it.
 *   <li>{@code lock} key: acquires a lock and returns its token. {@code unlock} key releases it.
 *   <li>{@code stall} key: delays all traffic of the holder, including renewals, by {@link #STALL}.
 *   <li>{@code write-guarded} key value: writes in a transaction that requires the lock. {@code
 *       read-guarded} key reads the row.
 * </ul>
 */
public final class LibraryRequests {
  public static final String WRITE_EACH = "write-each";
  public static final String READ_SESSION = "read-session";
  public static final String READ_RESUMED = "read-resumed";
  public static final List<String> SESSION_ROWS = List.of("a0", "a1", "a2", "a3");
  public static final Duration LOCK_TTL = Duration.ofSeconds(1);

  /** Leaves a waiter the time to notice the expiry, and to acquire the lock. */
  public static final Duration STALL = LOCK_TTL.multipliedBy(3);

  /** The error code of a guarded write whose lock was released or taken over. */
  public static final String LOCK_LOST = "LOCK_LOST";

  /** The cause of a retry after the harness discarded the response to an applied write. */
  public static final String DROPPED = "RESPONSE_DROPPED";

  static final String COUNTER = "counter-";
  static final String SESSION = "session-";
  static final String LOCK = "lock-";

  /** One holder can stall while another takes over, and the third contends with it. */
  private static final int CLIENTS_PER_LOCK = 3;

  private static final int LOCKS_PER_STALL = 3;

  private final int number;
  private final Client client;
  private final List<String> nodes;
  private final Queue<Request> planned = new ArrayDeque<>();
  private int locks;

  LibraryRequests(int number, List<String> nodes, RandomGenerator random) {
    this.number = number;
    this.client = new Client(number, Shape.USUAL, random);
    this.nodes = nodes;
  }

  Request onCounters() {
    String key = COUNTER + client.nextKey();
    OperationGenerator.Words words = OperationGenerator.counter().draw(client, key);
    return new Request(words.operation(), key, words.value(), client.anyOf(nodes));
  }

  /** Uses each key once, so that a write of unknown outcome cannot replace a later one. */
  Request onSessions() {
    if (planned.isEmpty()) {
      String value = client.nextValue();
      List<String> others = new ArrayList<>(nodes);
      String first = client.anyOf(nodes);
      others.removeIf(node -> nodes.size() > 1 && node.equals(first));
      planned.add(new Request(WRITE_EACH, SESSION + value, value, first));
      String read = client.onceIn(3) ? READ_RESUMED : READ_SESSION;
      SESSION_ROWS.forEach(
          row -> planned.add(new Request(read, SESSION + value, row, client.anyOf(others))));
    }
    return planned.remove();
  }

  Request onLocks() {
    if (planned.isEmpty()) {
      String key = LOCK + number / CLIENTS_PER_LOCK;
      String node = client.anyOf(nodes);
      planned.add(new Request(GuardChecker.LOCK, key, null, node));
      if ((number + locks++) % LOCKS_PER_STALL == 0) {
        planned.add(new Request("stall", key, null, node));
      }
      planned.add(new Request(GuardChecker.WRITE, key, client.nextValue(), node));
      planned.add(new Request("unlock", key, null, node));
      planned.add(new Request(GuardChecker.READ, key, null, node));
    }
    return planned.remove();
  }
}
