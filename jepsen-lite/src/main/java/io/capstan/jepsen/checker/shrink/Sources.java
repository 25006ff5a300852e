package io.capstan.jepsen.checker.shrink;

import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.checker.transaction.MicroOp;
import io.capstan.jepsen.checker.transaction.Orders;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.TransactionSyntax;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The dependencies of each operation's result on other operations. A sub-history that is closed
 * under these dependencies introduces no new violations, because none of its operations observes a
 * removed one.
 */
final class Sources {
  private static final Set<String> READS = Set.of("read", "get", "r", "read-all");
  private static final Set<String> WRITES = Set.of("write", "put", "w", "write-all", "delete");
  private static final Set<String> ADDITIONS =
      Set.of("add", "append", "increment", "inc", "incr", "decrement", "dec");

  /** A dependency target: one value or element of a key, or, if {@code all}, its every change. */
  private record Effect(String key, String value, boolean all) {}

  private final List<Operation> operations;
  private final Set<String> summedKeys;
  private final Map<String, Orders> customers;
  private final Map<Effect, List<Integer>> producers = new HashMap<>();

  Sources(List<Operation> operations) {
    this.operations = operations;
    this.customers = Orders.byCustomer(operations);
    this.summedKeys =
        operations.stream()
            .map(Operation::invoke)
            .filter(invoke -> ADDITIONS.contains(invoke.operation()))
            .map(Event::key)
            .collect(Collectors.toSet());
    for (int i = 0; i < operations.size(); i++) {
      for (Effect effect : effects(operations.get(i))) {
        producers.computeIfAbsent(effect, added -> new ArrayList<>()).add(i);
      }
    }
  }

  /** Returns the given operations and their transitive dependencies, by index. */
  BitSet with(BitSet selected) {
    BitSet all = new BitSet();
    Deque<Integer> open = new ArrayDeque<>();
    selected.stream().forEach(open::push);
    Set<Effect> followed = new HashSet<>();
    while (!open.isEmpty()) {
      int number = open.pop();
      if (!all.get(number)) {
        all.set(number);
        for (Effect effect : dependencies(operations.get(number))) {
          if (followed.add(effect)) {
            producers.getOrDefault(effect, List.of()).forEach(open::push);
          }
        }
      }
    }
    return all;
  }

  /** Returns the effects of an operation that other operations can observe. */
  private static List<Effect> effects(Operation operation) {
    Event invoke = operation.invoke();
    String verb = invoke.operation();
    String value = String.valueOf(invoke.value());
    if (TransactionSyntax.isTransaction(invoke)) {
      return elements(invoke, false);
    } else if (Orders.isVerb(verb)) {
      return List.of(whole(operation));
    } else if (isRead(verb)) {
      return List.of();
    } else if (WRITES.contains(verb) || ADDITIONS.contains(verb)) {
      String written = verb.equals("delete") ? String.valueOf((Object) null) : value;
      return List.of(one(invoke, written), all(invoke));
    } else if (verb.equals("cas")) {
      return List.of(one(invoke, pair(invoke).get(1)), all(invoke));
    }
    return List.of(all(invoke));
  }

  /** Returns the effects that an operation's result depends on. */
  private List<Effect> dependencies(Operation operation) {
    Event invoke = operation.invoke();
    String verb = invoke.operation();
    if (TransactionSyntax.isTransaction(invoke)) {
      return operation.acknowledged() ? elements(operation.end(), true) : List.of();
    } else if (Orders.isVerb(verb)) {
      return Objects.requireNonNull(customers.get(invoke.key())).sources(operation).stream()
          .map(Sources::whole)
          .toList();
    } else if (isRead(verb)) {
      return operation.acknowledged() ? read(operation.end()) : List.of();
    } else if (verb.equals("cas")) {
      boolean missed = operation.acknowledged() && "false".equals(operation.end().value());
      return List.of(missed ? all(invoke) : one(invoke, pair(invoke).get(0)));
    } else if (WRITES.contains(verb) || (ADDITIONS.contains(verb) && !isSum(operation))) {
      return List.of();
    }
    return List.of(all(invoke));
  }

  /** Returns the list elements that a transaction read, or those that it appended. */
  private static List<Effect> elements(Event event, boolean read) {
    return MicroOp.parse(event.value()).stream()
        .filter(step -> step.isRead() == read)
        .flatMap(step -> step.values().stream())
        .map(element -> one(event, element))
        .toList();
  }

  private List<Effect> read(Event end) {
    String value = end.value();
    if (value != null && value.startsWith("[")) {
      return Elements.of(value).stream().map(element -> one(end, element)).toList();
    }
    boolean sum = value != null && summedKeys.contains(end.key());
    return List.of(sum ? all(end) : one(end, String.valueOf(value)));
  }

  /** Returns true if the operation is an increment that returned the resulting sum. */
  private static boolean isSum(Operation operation) {
    return operation.acknowledged()
        && operation.invoke().operation().startsWith("inc")
        && operation.end().value() != null;
  }

  private static List<String> pair(Event cas) {
    List<String> pair = Elements.of(cas.value());
    if (pair.size() != 2) {
      throw new IllegalArgumentException("a cas needs [from to], not " + cas.value());
    }
    return pair;
  }

  private static boolean isRead(String verb) {
    return READS.contains(verb) || verb.startsWith("read-accounts");
  }

  /** Returns an effect that only this operation has. */
  private static Effect whole(Operation operation) {
    return one(operation.invoke(), "event " + operation.start());
  }

  private static Effect one(Event event, String value) {
    return new Effect(event.key(), value, false);
  }

  private static Effect all(Event event) {
    return new Effect(event.key(), "", true);
  }
}
