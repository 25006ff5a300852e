package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;

/** The metadata transitions of the shard policy's replicated state. */
final class ShardPolicyTransition {
  private ShardPolicyTransition() {}

  /** Returns the state in a new cluster whose members all support the policy. */
  static ShardPolicyState initial(int shards) {
    return ShardPolicyState.newBuilder()
        .setActivation(shards == 1 ? Activation.ACTIVATION_ON : Activation.ACTIVATION_MANUAL)
        .setEarlierClients(EarlierClients.EARLIER_CLIENTS_NONE)
        .build();
  }

  /** Applies the specified fields of an operator's request, or throws INVALID_ARGUMENT. */
  static ClusterMetadata set(ClusterMetadata state, ShardPolicyState request) {
    ShardPolicyState.Builder policy = state.getShardPolicy().toBuilder();
    switch (request.getActivation()) {
      case ACTIVATION_UNSPECIFIED -> {}
      case ACTIVATION_ON, ACTIVATION_OFF -> policy.setActivation(request.getActivation());
      case ACTIVATION_MANUAL, UNRECOGNIZED ->
          throw CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "activation must be ON or OFF, not " + request.getActivation());
    }
    switch (request.getEarlierClients()) {
      case EARLIER_CLIENTS_UNSPECIFIED -> {}
      case EARLIER_CLIENTS_NONE, EARLIER_CLIENTS_IGNORED ->
          policy.setEarlierClients(request.getEarlierClients()).clearSeenMillis();
      case EARLIER_CLIENTS_SEEN, UNRECOGNIZED ->
          throw CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "earlier_clients must be NONE or IGNORED, not " + request.getEarlierClients());
    }
    return with(state, policy.build());
  }

  /** Records a client of an earlier release, unless such clients are already known or ignored. */
  static ClusterMetadata recordEarlierClient(ClusterMetadata state, long millis) {
    ShardPolicyState.Builder policy = state.getShardPolicy().toBuilder();
    if (policy.getEarlierClients() == EarlierClients.EARLIER_CLIENTS_NONE) {
      policy.setEarlierClients(EarlierClients.EARLIER_CLIENTS_SEEN).setSeenMillis(millis);
    }
    return with(state, policy.build());
  }

  /** Turns the policy off, so that it cannot undo an operator's change. */
  static void yieldToOperator(ClusterMetadata.Builder state) {
    if (state.getShardPolicy().getActivation() == Activation.ACTIVATION_ON) {
      state.getShardPolicyBuilder().setActivation(Activation.ACTIVATION_MANUAL);
    }
  }

  private static ClusterMetadata with(ClusterMetadata state, ShardPolicyState policy) {
    return policy.equals(state.getShardPolicy())
        ? state
        : MetadataTransition.nextEpoch(state).setShardPolicy(policy).build();
  }
}
