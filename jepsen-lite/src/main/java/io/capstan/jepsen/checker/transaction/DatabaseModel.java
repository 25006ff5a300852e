package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.model.Model;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The model of several keys as one object, whose linearizability is strict serializability. It
 * needs no unique values, but its search is exponential in the number of concurrent transactions.
 */
record DatabaseModel(DataModel data) implements Model<Map<String, List<String>>, List<MicroOp>> {
  private static final long WORDS_PER_KEY = 8;

  @Override
  public Map<String, List<String>> initial() {
    return Map.of();
  }

  @Override
  public @Nullable Map<String, List<String>> step(
      Map<String, List<String>> state, List<MicroOp> steps) {
    List<String> initial = data.initial().equals("nil") ? List.of() : List.of(data.initial());
    Map<String, List<String>> next = new HashMap<>(state);
    for (MicroOp step : steps) {
      List<String> current = next.getOrDefault(step.key(), initial);
      if (step.verb() == MicroOp.Verb.APPEND) {
        next.put(step.key(), Stream.concat(current.stream(), Stream.of(step.value())).toList());
      } else if (step.verb() == MicroOp.Verb.WRITE) {
        next.put(step.key(), step.values());
      } else if (!current.equals(step.values())) {
        return null;
      }
    }
    return next;
  }

  @Override
  public long words(Map<String, List<String>> state) {
    return state.values().stream().mapToLong(values -> WORDS_PER_KEY + values.size()).sum();
  }

  @Override
  public boolean observes(List<MicroOp> steps) {
    return steps.stream().allMatch(MicroOp::isRead);
  }
}
