package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.transaction.MicroOp;
import io.capstan.jepsen.checker.transaction.Orders;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One client's requests in the workloads with range reads. Not thread-safe.
 *
 * <p>They add the operations named here and in {@link Orders} to the {@link TransactionRequests}.
 * The rows of a group share a keyspace and a prefix.
 */
public final class RangeRequests {
  /** Like {@code transfer}, but with two increments, of which the debit has a lower bound. */
  public static final String INCREMENTS = "transfer-by-increments";

  /** With the suffix of a {@link ScanMethod}, reads the accounts by their prefix. */
  public static final String READ_ACCOUNTS = "read-accounts";

  /** Like {@code read-accounts}, but each balance is also compared with the transfers. */
  public static final String READ_BALANCES = "read-balances";

  /** Like {@code txn}, but every step reads its list with a range read. */
  public static final String SCANNING_TXN = "txn-scan";

  /** With the suffix of a {@link ScanMethod}, reads all lists by their prefix. */
  static final String READ_LISTS = "read-lists";

  static final String BANK = "bank-";
  static final String LISTS = "lists-";
  static final String CUSTOMER = "customer-";

  private static final String TAGGED = "-tagged";
  private static final List<String> ROWS = TransactionRequests.ROWS_OF_ONE_KEYSPACE;
  private static final String ACCOUNTS = "[" + String.join(" ", ROWS) + "]";
  private static final List<MicroOp> READS = TransactionRequests.reads(ROWS);

  private final Client client;
  private final List<String> nodes;
  private final RandomGenerator random;

  RangeRequests(int number, List<String> nodes, RandomGenerator random) {
    this.client = new Client(number, TransactionRequests.SHAPE, random);
    this.nodes = nodes;
    this.random = random;
  }

  /** Returns true if a customer's orders share a hash tag. Those of the others span shards. */
  public static boolean isTagged(String customer) {
    return customer.endsWith(TAGGED);
  }

  /** Returns a STRONG snapshot read of a whole group. */
  static Request readAll(String group, String node) {
    if (group.startsWith(CUSTOMER)) {
      return new Request(ScanMethod.PAGE.operation(Orders.READ), group, null, node);
    }
    return group.startsWith(BANK)
        ? new Request(READ_BALANCES, group, ACCOUNTS, node)
        : new Request("read-batch", group, MicroOp.format(READS), node);
  }

  Request onBank() {
    String bank = BANK + client.nextKey();
    if (client.choosesRead()) {
      return request(client.onceIn(6) ? READ_BALANCES : scan(READ_ACCOUNTS), bank, ACCOUNTS);
    }
    List<String> others = new ArrayList<>(ROWS);
    String from = others.remove(random.nextInt(others.size()));
    // Large, round amounts often meet the bound exactly, and return accounts to being absent.
    String transfer = "[%s %s %s]".formatted(from, client.anyOf(others), 5 * random.nextInt(1, 3));
    return request(client.onceIn(2) ? INCREMENTS : "transfer", bank, transfer);
  }

  Request onOrders() {
    String customer = CUSTOMER + client.nextKey() + (client.onceIn(4) ? TAGGED : "");
    String own = client.lastWritten(customer);
    return switch (random.nextInt(14)) {
      case 0 -> request(Orders.CLEAR, customer, null);
      case 1 -> request(own == null ? Orders.CANCEL : Orders.DELETE, customer, own);
      case 2, 3 -> request(Orders.CANCEL, customer, null);
      case 4, 5, 6, 7 -> request(scan(Orders.READ), customer, null);
      default -> request(Orders.PLACE, customer, client.valueFor(customer));
    };
  }

  /** Favors plain writes, which only real time orders across shards. */
  Request onLists() {
    String group = LISTS + client.nextKey();
    if (client.choosesRead()) {
      return request(scan(READ_LISTS), group, MicroOp.format(READS));
    }
    MicroOp append = MicroOp.append(client.anyOf(ROWS), client.nextValue());
    if (!client.onceIn(3)) {
      return request(
          "txn-cas", group, MicroOp.format(List.of(MicroOp.read(append.key(), List.of()), append)));
    }
    List<MicroOp> steps = new ArrayList<>(READS);
    steps.add(random.nextInt(steps.size() + 1), append);
    return request(SCANNING_TXN, group, MicroOp.format(steps));
  }

  private String scan(String read) {
    return client.anyOf(ScanMethod.operations(read));
  }

  private Request request(String operation, String group, @Nullable String value) {
    return new Request(operation, group, value, client.anyOf(nodes));
  }
}
