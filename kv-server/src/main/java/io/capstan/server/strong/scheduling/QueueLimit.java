package io.capstan.server.strong.scheduling;

import io.capstan.log.v1.Command;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The limit on a queue that the keyspaces of a shard share. Beyond the limit, there is a reserve
 * for keyspaces that have little in the queue, so that a keyspace that fills it does not get the
 * requests of others refused. Not thread-safe: the queue's lock must guard it.
 */
public final class QueueLimit {
  /** Stands for the keyspace of requests that name none, such as the node's own. */
  public static final int NO_KEYSPACE = 0;

  /** The reserve, and the most that a keyspace may have queued to use it, as a part of a limit. */
  private static final int RESERVE_DIVISOR = 8;

  private final int operationsMax;
  private final long bytesMax;
  private final Map<Integer, Usage> usageByKeyspace = new HashMap<>();
  private Usage total = new Usage();

  private static final class Usage {
    int requests;
    int operations;
    long bytes;

    void change(int moreRequests, int moreOperations, long moreBytes) {
      requests += moreRequests;
      operations += moreOperations;
      bytes += moreBytes;
    }
  }

  /** Creates a limit on the number of operations only. */
  public QueueLimit(int operationsMax) {
    this(operationsMax, Long.MAX_VALUE);
  }

  public QueueLimit(int operationsMax, long bytesMax) {
    this.operationsMax = operationsMax;
    this.bytesMax = bytesMax;
  }

  /**
   * Returns the keyspace that a command counts against. A transaction's is that of its first step.
   */
  public static int keyspaceOf(Command command) {
    return command.getTransaction().getStepsCount() > 0
        ? command.getTransaction().getSteps(0).getKeyspaceIncarnation()
        : command.getKeyspaceIncarnation();
  }

  /**
   * Counts a request, or returns false if there is no room for it. The last request that fits may
   * exceed the limit on operations, because a pack of operations is never divided.
   *
   * @param keyspace the incarnation of the request's keyspace, or {@link #NO_KEYSPACE}
   */
  public boolean tryAdd(int keyspace, int operations, int bytes) {
    if (!fits(bytes, 0, 0) && !fitsInReserve(keyspace, bytes)) {
      return false;
    }
    total.change(1, operations, bytes);
    usageByKeyspace.computeIfAbsent(keyspace, absent -> new Usage()).change(1, operations, bytes);
    return true;
  }

  private boolean fits(int bytes, int extraOperations, long extraBytes) {
    return total.operations - extraOperations < operationsMax
        && total.bytes + bytes - extraBytes <= bytesMax;
  }

  private boolean fitsInReserve(int keyspace, int bytes) {
    int reservedOperations = operationsMax / RESERVE_DIVISOR;
    long reservedBytes = bytesMax / RESERVE_DIVISOR;
    Usage own = usageByKeyspace.get(keyspace);
    boolean isLight =
        own == null || (own.operations < reservedOperations && own.bytes < reservedBytes);
    return isLight && fits(bytes, reservedOperations, reservedBytes);
  }

  /** Stops counting a request that {@link #tryAdd} has counted with the same arguments. */
  public void remove(int keyspace, int operations, int bytes) {
    total.change(-1, -operations, -bytes);
    Usage own = Objects.requireNonNull(usageByKeyspace.get(keyspace));
    own.change(-1, -operations, -bytes);
    if (own.requests == 0) {
      usageByKeyspace.remove(keyspace);
    }
  }

  /** Stops counting all requests. */
  public void clear() {
    usageByKeyspace.clear();
    total = new Usage();
  }

  public int operations() {
    return total.operations;
  }

  public long bytes() {
    return total.bytes;
  }
}
