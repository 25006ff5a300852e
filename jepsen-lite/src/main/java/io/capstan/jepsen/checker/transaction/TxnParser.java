package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.TransactionSyntax;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The conversion of operations to transactions. An operation's own key, if it has one, names a
 * group of keys that is independent of all others. Not thread-safe.
 */
final class TxnParser {
  private final DataModel model;

  /** One instance of each key and value, because every read repeats most of a list. */
  private final Map<String, String> interned = new HashMap<>();

  TxnParser(DataModel model) {
    this.model = model;
  }

  /** Returns the transactions in invocation order. A weak read becomes one for each key. */
  List<Txn> parse(History history) {
    List<Txn> all = new ArrayList<>();
    for (Operation operation : history.operations()) {
      try {
        List<MicroOp> steps = steps(operation);
        if (Serializability.isWeakRead(operation.invoke())) {
          steps.forEach(step -> all.add(new Txn(all.size(), operation, List.of(step), -1)));
        } else {
          all.add(new Txn(all.size(), operation, steps, operation.start()));
        }
      } catch (IllegalArgumentException e) {
        int event = operation.acknowledged() ? operation.finish() : operation.start();
        throw history.malformedAt(event, String.valueOf(e.getMessage()));
      }
    }
    return all;
  }

  /** Returns the writes of an operation, and those reads whose results are known. */
  List<MicroOp> steps(Operation operation) {
    Event invoke = operation.invoke();
    boolean acknowledged = operation.acknowledged();
    String value = acknowledged ? operation.end().value() : invoke.value();
    List<MicroOp> steps =
        TransactionSyntax.isTransaction(invoke) || TransactionSyntax.hasSteps(value)
            ? steps(invoke.key(), EdnReader.parse(String.valueOf(value)))
            : List.of(single(invoke, value));
    return steps.stream()
        .filter(step -> !step.isRead() || (acknowledged && !isWildcard(step)))
        .toList();
  }

  List<MicroOp> steps(String group, Datum value) {
    List<Datum> items = items(value, "a transaction must be a sequence of [verb key value]");
    if (items.size() == 2 && !(items.get(0) instanceof Datum.Items)) {
      return steps(text(items.get(0)), items.get(1)); // jepsen.independent
    }
    List<MicroOp> steps = new ArrayList<>();
    for (Datum item : items) {
      if (!(item instanceof Datum.Items triple) || triple.items().size() != 3) {
        throw new IllegalArgumentException("a step must be [verb key value], not " + item.edn());
      }
      String key = (group.isEmpty() ? "" : group + "/") + text(triple.items().get(1));
      steps.add(step(verb(text(triple.items().get(0))), intern(key), triple.items().get(2)));
    }
    return steps;
  }

  private boolean isWildcard(MicroOp read) {
    return read.values().isEmpty() && !model.initial().equals("nil");
  }

  private MicroOp single(Event invoke, @Nullable String result) {
    MicroOp.Verb verb = verb(invoke.operation());
    String value = verb == MicroOp.Verb.READ ? result : invoke.value();
    if (value == null) {
      return step(verb, invoke.key(), Datum.Atom.NIL);
    }
    boolean list = verb == MicroOp.Verb.READ && model.lists();
    return step(verb, invoke.key(), list ? EdnReader.parse(value) : new Datum.Text(value));
  }

  private MicroOp step(MicroOp.Verb verb, String key, Datum value) {
    if (value.equals(Datum.Atom.NIL)) {
      return new MicroOp(verb, key, List.of());
    }
    List<Datum> values =
        verb == MicroOp.Verb.READ && model.lists()
            ? items(value, "a read of a list must return a sequence")
            : List.of(value);
    return new MicroOp(verb, key, values.stream().map(this::text).toList());
  }

  private MicroOp.Verb verb(String word) {
    String name = word.startsWith(":") ? word.substring(1) : word;
    if (name.equals("r") || name.equals("read") || name.equals("get")) {
      return MicroOp.Verb.READ;
    } else if (model.lists() && name.equals("append")) {
      return MicroOp.Verb.APPEND;
    } else if (!model.lists() && (name.equals("w") || name.equals("write"))) {
      return MicroOp.Verb.WRITE;
    }
    throw new IllegalArgumentException(
        "operation \"%s\" is not supported by the %s; choose another --model"
            .formatted(word, model.lists() ? "list-append model" : "register models"));
  }

  private static List<Datum> items(Datum value, String requirement) {
    if (value instanceof Datum.Items items) {
      return items.items();
    }
    throw new IllegalArgumentException(requirement + ", not " + value.edn());
  }

  private String text(Datum value) {
    return intern(Objects.requireNonNullElse(value.plain(), "nil"));
  }

  private String intern(String text) {
    return interned.computeIfAbsent(text, first -> first);
  }
}
