package io.capstan.sim;

import io.capstan.runtime.Futures;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.v1.Node;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A simulated query of the members' placement epochs.
 *
 * @param epochOf queries one member; the result may never complete
 */
record SimulatedEpochs(SimulatedProcess asking, Function<String, CompletionStage<Long>> epochOf)
    implements KnownEpochs {
  private static final long ANSWER_MILLIS = 1_000;

  @Override
  public CompletionStage<Map<String, Long>> of(Collection<Node> members) {
    Map<String, Long> epochs = new TreeMap<>();
    CompletableFuture<Map<String, Long>> answers = new CompletableFuture<>();
    for (Node member : members) {
      Futures.reportFailure(
          epochOf
              .apply(member.getId())
              .thenAccept(epoch -> {
                epochs.put(member.getId(), epoch);
                if (epochs.size() == members.size()) {
                  answers.complete(epochs);
                }
              }));
    }
    var unused =
        asking.schedule(
            () -> {
              answers.complete(new TreeMap<>(epochs));
            },
            ANSWER_MILLIS,
            TimeUnit.MILLISECONDS);
    return answers;
  }
}
