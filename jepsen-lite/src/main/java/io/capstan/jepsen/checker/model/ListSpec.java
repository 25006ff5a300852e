package io.capstan.jepsen.checker.model;

import io.capstan.jepsen.checker.model.TextStep.All;
import io.capstan.jepsen.checker.model.TextStep.Append;
import io.capstan.jepsen.checker.model.TextStep.Read;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The spec of lists that transactions append to and read. Each key is checked separately, and a
 * transaction's steps on one key are atomic. A list is represented as a string of terminated
 * elements.
 */
public record ListSpec() implements Spec<TextStep> {
  /** The element terminator, which cannot appear unescaped in EDN. */
  private static final char END = '\0';

  @Override
  public Map<String, TextStep> steps(Operation operation) {
    Map<String, List<TextStep>> byKey = new LinkedHashMap<>();
    Event event = operation.acknowledged() ? operation.end() : operation.invoke();
    switch (operation.invoke().operation()) {
      case "txn" -> transaction(event, operation.acknowledged(), byKey);
      case "append" -> add(byKey, operation.invoke().key(), append(operation.invoke().value()));
      case "read", "r", "get" -> {
        if (operation.acknowledged()) {
          String value = event.value();
          Datum result = value == null ? Datum.Atom.NIL : EdnReader.parse(value);
          add(byKey, operation.invoke().key(), read(list(result)));
        }
      }
      default -> throw Values.unknownOperation("list-append", operation.invoke().operation());
    }
    return byKey.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, key -> combine(key.getValue())));
  }

  /** Returns one atomic step that consists of the given ones. */
  public static TextStep combine(List<TextStep> steps) {
    return steps.size() == 1 ? steps.get(0) : new All(steps);
  }

  private static void transaction(
      Event event, boolean acknowledged, Map<String, List<TextStep>> byKey) {
    for (Datum step : Values.sequence(event)) {
      if (!(step instanceof Datum.Items triple) || triple.items().size() != 3) {
        throw new IllegalArgumentException("a step must be [verb key value], not " + step.edn());
      }
      String verb = String.valueOf(triple.items().get(0).plain());
      String key = String.valueOf(triple.items().get(1).plain());
      Datum value = triple.items().get(2);
      if (verb.equals("append")) {
        add(byKey, key, append(value.plain()));
      } else if (!verb.equals("r") && !verb.equals("read")) {
        throw Values.unknownOperation("list-append", verb);
      } else if (acknowledged) {
        add(byKey, key, read(list(value)));
      }
    }
  }

  private static List<String> list(Datum value) {
    if (value instanceof Datum.Items items) {
      return items.items().stream().map(item -> String.valueOf(item.plain())).toList();
    } else if (value.equals(Datum.Atom.NIL)) {
      return List.of();
    }
    throw new IllegalArgumentException(
        "a read of a list must return a sequence, not " + value.edn());
  }

  private static void add(Map<String, List<TextStep>> byKey, String key, TextStep step) {
    byKey.computeIfAbsent(key, absent -> new ArrayList<>()).add(step);
  }

  public static TextStep append(@Nullable String element) {
    return new Append(element + String.valueOf(END));
  }

  public static TextStep read(List<String> list) {
    return new Read(list.stream().map(element -> element + END).collect(Collectors.joining()));
  }

  @Override
  public Model<?, TextStep> model(List<TextStep> steps) {
    return new TextModel("", Watched.of(steps));
  }

  @Override
  public Model<?, TextStep> naive() {
    return new TextModel("", null);
  }
}
