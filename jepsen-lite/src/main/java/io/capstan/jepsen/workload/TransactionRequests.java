package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.transaction.MicroOp;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One client's requests in the transactional workloads. Not thread-safe.
 *
 * <p>A request's key names a group of rows, and its value names rows in the group. Rows whose names
 * start with different letters are in different keyspaces. These operations take and return {@link
 * MicroOp}s on lists:
 *
 * <ul>
 *   <li>{@code txn}: one attempt of a transaction. A conflict is a FAIL, so its elements must never
 *       be read.
 *   <li>{@code txn-cas}: a plain STRONG get, and a plain compare-and-set that appends.
 *   <li>{@code read-txn}, {@code read-get}, {@code read-batch}: a read-only transaction, a STRONG
 *       get, and a STRONG multi-get.
 *   <li>{@link Serializability#WEAK_READS}: a separate get of each row, at that level.
 * </ul>
 *
 * <p>A bank has {@code transfer [from to amount]}, which retries conflicts, and {@code
 * read-accounts [a b]}, which returns a map of balances.
 */
public final class TransactionRequests implements Workload.Requests {
  /** The balance of an account whose row does not exist. */
  public static final int OPENING_BALANCE = 20;

  /** The receipt of a commit that wrote to several shards. */
  public static final String CROSS_SHARD = "across shards";

  static final List<String> ROWS = List.of("a0", "a1", "a2", "b0", "b1", "b2");
  static final List<String> ROWS_OF_ONE_KEYSPACE = List.of("a0", "a1", "a2", "a3", "a4", "a5");
  static final Shape SHAPE = new Shape(1, 500, 0.4);
  static final String BANK = "bank-";

  private final Client client;
  private final boolean bank;
  private final List<String> nodes;
  private final RandomGenerator random;
  private @Nullable Request readBack;

  TransactionRequests(int number, boolean bank, List<String> nodes, RandomGenerator random) {
    this.client = new Client(number, SHAPE, random);
    this.bank = bank;
    this.nodes = nodes;
    this.random = random;
  }

  static boolean isBank(String group) {
    return group.startsWith(BANK);
  }

  /** Returns a STRONG snapshot read of a whole group. */
  static Request readAll(String group, String node) {
    return isBank(group)
        ? new Request("read-accounts", group, "[" + String.join(" ", accounts(group)) + "]", node)
        : new Request("read-txn", group, MicroOp.format(reads(ROWS)), node);
  }

  /** Every other bank is in one keyspace, so that a multi-get can read all of it. */
  private static List<String> accounts(String group) {
    return group.matches(".*[13579]") ? ROWS_OF_ONE_KEYSPACE : ROWS;
  }

  @Override
  public Request next() {
    Request pending = readBack;
    readBack = null;
    if (pending != null) {
      return pending;
    }
    return bank ? onBank(BANK + client.nextKey()) : onLists(client.nextKey());
  }

  private Request onBank(String group) {
    if (client.choosesRead()) {
      return readAll(group, client.anyOf(nodes));
    }
    List<String> others = new ArrayList<>(accounts(group));
    String from = others.remove(random.nextInt(others.size()));
    String transfer = "[%s %s %s]".formatted(from, client.anyOf(others), random.nextInt(1, 6));
    return new Request("transfer", group, transfer, client.anyOf(nodes));
  }

  private Request onLists(String group) {
    String row = client.anyOf(ROWS);
    List<String> keyspace =
        ROWS.stream().filter(other -> other.charAt(0) == row.charAt(0)).toList();
    return switch (random.nextInt(12)) {
      case 0 -> request("read-get", group, reads(List.of(row)));
      case 1 -> request("read-batch", group, reads(keyspace));
      case 2 ->
          request(
              "txn-cas",
              group,
              List.of(MicroOp.read(row, List.of()), MicroOp.append(row, client.nextValue())));
      case 3 -> request("read-bounded", group, reads(keyspace));
      case 4, 5 -> request("read-eventual", group, reads(ROWS));
      default -> transaction(group);
    };
  }

  private Request transaction(String group) {
    List<MicroOp> steps =
        Stream.generate(() -> client.anyOf(ROWS))
            .limit(random.nextInt(2, 6))
            .map(row ->
                client.choosesRead()
                    ? MicroOp.read(row, List.of())
                    : MicroOp.append(row, client.nextValue()))
            .toList();
    List<String> written =
        steps.stream().filter(step -> !step.isRead()).map(MicroOp::key).distinct().toList();
    if (!written.isEmpty() && client.onceIn(3)) {
      readBack = request("read-session", group, reads(written));
    }
    return request("txn", group, steps);
  }

  private Request request(String operation, String group, List<MicroOp> steps) {
    return new Request(operation, group, MicroOp.format(steps), client.anyOf(nodes));
  }

  static List<MicroOp> reads(List<String> rows) {
    return rows.stream().map(row -> MicroOp.read(row, List.of())).toList();
  }
}
