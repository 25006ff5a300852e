package io.capstan.server.frontend.rest.consumers;

import com.google.protobuf.ByteString;
import io.capstan.consumer.EffectKeyspaces;
import io.capstan.protocol.Feature;
import io.capstan.protocol.TransactSteps;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Operation;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import org.jspecify.annotations.Nullable;

/**
 * The {@code advance} step of one transaction, if it has one. The expansion depends only on the
 * request's body, so a retry under the same idempotency key has the same steps on every node. Not
 * thread-safe.
 */
public final class Advance {
  private @Nullable PollPosition position;
  private Transact.@Nullable Step step;

  /** Returns the step that stores a position, provided that the share is still as it was polled. */
  public Transact.Step step(ClusterState state, String text) {
    state.require(Feature.HTTP_CLIENT_LIBRARIES);
    Errors.require(step == null, "a transaction takes at most one advance");
    position = PollPosition.parse(text);
    step =
        Transact.Step.newBuilder()
            .setKeyspace(position.store())
            .setCompareAndSet(
                CompareAndSet.newBuilder()
                    .setKey(position.shareKey())
                    .setVersion(position.version())
                    .setValue(position.next().toByteString()))
            .build();
    return step;
  }

  /** Returns true for the result of {@link #step}. */
  public boolean isStep(Transact.Step other) {
    return other.equals(step);
  }

  /** Appends the steps that record, for a restore, the keyspaces that the handler writes. */
  public Operation withEffectRows(Operation transaction) {
    PollPosition polled = position;
    if (polled == null) {
      return transaction;
    }
    Operation.Builder all = transaction.toBuilder();
    transaction.getTransact().getStepsList().stream()
        .filter(other -> !isStep(other) && TransactSteps.writes(other))
        .map(Transact.Step::getKeyspace)
        .distinct()
        .filter(keyspace -> !polled.effects().contains(keyspace))
        .map(keyspace -> ByteString.copyFrom(EffectKeyspaces.key(polled.id(), keyspace)))
        .forEach(key ->
            all.getTransactBuilder()
                .addStepsBuilder()
                .setKeyspace(polled.store())
                .setPut(Put.newBuilder().setKey(key)));
    return all.build();
  }
}
