package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.model.ListSpec;
import io.capstan.jepsen.checker.model.Model;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.model.TextStep;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The spec of each list on its own, for transactions whose steps {@code source} provides. */
record SingleListSpec(Function<Operation, List<MicroOp>> source) implements Spec<TextStep> {
  @Override
  public Map<String, TextStep> steps(Operation operation) {
    return source.apply(operation).stream()
        .collect(
            Collectors.groupingBy(
                MicroOp::key,
                Collectors.collectingAndThen(Collectors.toList(), SingleListSpec::combine)));
  }

  private static TextStep combine(List<MicroOp> steps) {
    return ListSpec.combine(
        steps.stream()
            .map(step ->
                step.isRead() ? ListSpec.read(step.values()) : ListSpec.append(step.value()))
            .toList());
  }

  @Override
  public Model<?, TextStep> model(List<TextStep> steps) {
    return new Sized<>(new ListSpec().model(steps));
  }

  @Override
  public Model<?, TextStep> naive() {
    return new ListSpec().naive();
  }

  /** Counts lists against the memory limit, because all prefixes of a long one exceed the heap. */
  private record Sized<S>(Model<S, TextStep> lists) implements Model<S, TextStep> {
    @Override
    public S initial() {
      return lists.initial();
    }

    @Override
    public @Nullable S step(S state, TextStep step) {
      return lists.step(state, step);
    }

    @Override
    public boolean observes(TextStep step) {
      return lists.observes(step);
    }

    @Override
    public long words(S state) {
      return String.valueOf(state).length() / Long.BYTES;
    }
  }
}
