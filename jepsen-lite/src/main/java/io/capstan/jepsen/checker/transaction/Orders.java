package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The operations on one customer's orders, in a history whose keys are customers. An order has a
 * unique id, and is placed at most once. An operation whose name starts with {@link #READ} returns
 * all open orders as {@code [a b c]}, in key order.
 */
public final class Orders {
  /** The maximum number of open orders per customer. */
  public static final int LIMIT = 3;

  public static final String READ = "read-orders";

  /**
   * A transaction that returns the open orders, and adds the given one if they are below the limit.
   */
  public static final String PLACE = "place-order";

  /**
   * A transaction that returns a list of only the first open order, if any, and deletes that order.
   */
  public static final String CANCEL = "cancel-order";

  /** A plain delete of the given order. */
  public static final String DELETE = "delete-order";

  /** A range delete of all orders, which is not atomic. */
  public static final String CLEAR = "clear-orders";

  /**
   * An order that may have been placed.
   *
   * @param firstRemoval the earliest invoked operation that may have deleted the order
   * @param sureRemoval the earliest completed operation after which the order cannot exist
   */
  record Order(
      String id,
      Operation placement,
      Optional<Operation> firstRemoval,
      Optional<Operation> sureRemoval) {}

  private final List<Operation> operations;
  private final Map<Operation, List<String>> reads = new LinkedHashMap<>();
  private final Map<String, Order> placed = new LinkedHashMap<>();

  private Orders(List<Operation> operations) {
    this.operations = operations;
    operations.stream()
        .filter(Orders::hasResult)
        .forEach(read -> reads.put(read, Elements.of(read.end().value())));
    for (Operation operation : operations) {
      if (is(PLACE, operation) && (operation.unknown() || hasPlaced(operation))) {
        placed.put(argument(operation), track(operation));
      }
    }
  }

  /** Groups operations, which must be in invocation order. Those of other workloads are ignored. */
  public static Map<String, Orders> byCustomer(List<Operation> operations) {
    return operations.stream()
        .filter(operation -> isVerb(operation.invoke().operation()))
        .collect(
            Collectors.groupingBy(
                operation -> operation.invoke().key(),
                LinkedHashMap::new,
                Collectors.collectingAndThen(Collectors.toList(), Orders::new)));
  }

  public static boolean isVerb(String verb) {
    return verb.startsWith(READ) || List.of(PLACE, CANCEL, DELETE, CLEAR).contains(verb);
  }

  /** Returns true if the operation certainly placed an order. */
  public static boolean hasPlaced(Operation operation) {
    return is(PLACE, operation)
        && operation.acknowledged()
        && Elements.of(operation.end().value()).size() < LIMIT;
  }

  /** Returns the operations without which a correct history that has this one could be invalid. */
  public List<Operation> sources(Operation operation) {
    return Stream.concat(
            seenBy(operation).stream().flatMap(id -> order(id).stream()).map(Order::placement),
            placedBy(operation).flatMap(Order::firstRemoval).stream())
        .toList();
  }

  static boolean hasResult(Operation operation) {
    return operation.acknowledged() && !is(DELETE, operation) && !is(CLEAR, operation);
  }

  static boolean is(String verb, Operation operation) {
    return operation.invoke().operation().equals(verb);
  }

  static String argument(Operation operation) {
    return String.valueOf(operation.invoke().value());
  }

  Set<Operation> readers() {
    return reads.keySet();
  }

  List<String> seenBy(Operation reader) {
    return reads.getOrDefault(reader, List.of());
  }

  Collection<Order> all() {
    return placed.values();
  }

  Optional<Order> order(String id) {
    return Optional.ofNullable(placed.get(id));
  }

  Optional<Order> placedBy(Operation operation) {
    return is(PLACE, operation) ? order(argument(operation)) : Optional.empty();
  }

  /** Returns the request to place an order, whatever its outcome. */
  Optional<Operation> attemptToPlace(String id) {
    return operations.stream()
        .filter(one -> is(PLACE, one) && argument(one).equals(id))
        .findFirst();
  }

  /** Returns true if the reader missed an order that no delete can have removed by then. */
  boolean precedes(Operation reader, Order order) {
    List<String> seen = seenBy(reader);
    boolean inRange = !is(CANCEL, reader) || seen.isEmpty() || order.id.compareTo(seen.get(0)) < 0;
    return inRange
        && order.placement.acknowledged()
        && order.placement.start() != reader.start()
        && !seen.contains(order.id)
        && order.firstRemoval.filter(removal -> removal.start() < reader.finish()).isEmpty();
  }

  private Order track(Operation placement) {
    String id = argument(placement);
    List<Operation> removals =
        operations.stream()
            .filter(one -> one.finish() > placement.start() && mayRemove(one, id))
            .toList();
    return new Order(
        id,
        placement,
        removals.stream().findFirst(),
        removals.stream()
            .filter(Operation::acknowledged)
            .filter(removal -> is(CANCEL, removal) || removal.start() > placement.finish())
            .min(Comparator.comparingInt(Operation::finish)));
  }

  private boolean mayRemove(Operation operation, String id) {
    return operation.end().type() != Event.Type.FAIL
        && switch (operation.invoke().operation()) {
          case CLEAR -> true;
          case DELETE -> argument(operation).equals(id);
          case CANCEL -> operation.unknown() || seenBy(operation).contains(id);
          default -> false;
        };
  }
}
