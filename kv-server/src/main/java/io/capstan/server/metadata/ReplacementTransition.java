package io.capstan.server.metadata;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ReplaceKeyspacesRequest;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The metadata transitions that give keyspaces the names of others (state-machine.md R8). Pure. */
final class ReplacementTransition {
  private ReplacementTransition() {}

  /** Replaces one keyspace without a fence, as in format 9. Idempotent. */
  static MetadataResult unfenced(ClusterMetadata state, ReplaceKeyspaceRequest request) {
    Optional<String> hold = conversionHold(state, request);
    if (hold.isPresent()) {
      return MetadataTransition.refused(state, Failure.INVALID_ARGUMENT, hold.get());
    }
    return find(state, request)
        .map(replacement ->
            MetadataResult.newBuilder()
                .setMetadata(
                    replacement.getName().equals(request.getName())
                        ? state
                        : swap(MetadataTransition.nextEpoch(state), replacement, request.getName())
                            .build())
                .setKeyspace(replacement.toBuilder().setName(request.getName()))
                .build())
        .orElseGet(() -> gone(state, request));
  }

  /**
   * Replaces all keyspaces or none, and closes the replacements until {@link #finish}. Idempotent.
   */
  static MetadataResult fenced(ClusterMetadata state, ReplaceKeyspacesRequest request) {
    Map<String, Keyspace> swaps = new LinkedHashMap<>();
    for (ReplaceKeyspaceRequest each : request.getReplacementsList()) {
      Keyspace replacement = find(state, each).orElse(null);
      if (replacement == null) {
        return gone(state, each);
      }
      Optional<String> hold =
          replacement.hasLoad()
              ? Optional.of(LoadTransition.describe(replacement))
              : conversionHold(state, each);
      if (hold.isPresent()) {
        return MetadataTransition.refused(state, Failure.INVALID_ARGUMENT, hold.get());
      }
      swaps.put(each.getName(), replacement);
    }
    if (swaps.size() < request.getReplacementsCount() || overlap(swaps)) {
      return MetadataTransition.refused(
          state,
          Failure.INVALID_ARGUMENT,
          "a keyspace appears in two replacements; name each one once");
    }
    swaps.entrySet().removeIf(each -> each.getKey().equals(each.getValue().getName()));
    return MetadataTransition.done(swaps.isEmpty() ? state : swapAll(state, swaps));
  }

  /** Returns why a conversion or copy rules the replacement out, or empty if none does. */
  private static Optional<String> conversionHold(
      ClusterMetadata state, ReplaceKeyspaceRequest request) {
    return state.getKeyspacesList().stream()
        .filter(Conversions::isRunning)
        // A keyspace with both the name and the incarnation shows that the request is a repetition.
        .filter(each ->
            each.getName().equals(request.getName())
                != (each.getIncarnation() == request.getReplacement()))
        .findFirst()
        .map(Conversions::describe)
        .or(() -> KeyspaceHolds.reservation(state, request.getName()));
  }

  private static boolean overlap(Map<String, Keyspace> swaps) {
    Set<String> seen = new HashSet<>();
    return !swaps.entrySet().stream()
        .flatMap(each -> Stream.of(each.getKey(), each.getValue().getName()).distinct())
        .allMatch(seen::add);
  }

  private static ClusterMetadata swapAll(ClusterMetadata state, Map<String, Keyspace> swaps) {
    ClusterMetadata.Builder after = MetadataTransition.nextEpoch(state);
    swaps.forEach((name, replacement) -> swap(after, replacement, name));
    after.addAllReplaced(
        after.getDroppedList().subList(state.getDroppedCount(), after.getDroppedCount()));
    if (after.getReplacedCount() > 0) {
      after.getKeyspacesBuilderList().stream()
          .filter(each -> swaps.containsKey(each.getName()))
          .forEach(each -> each.setReplacingEpoch(after.getEpoch()));
    }
    return after.build();
  }

  /** Opens the replacements of an epoch and all earlier ones. Safe to repeat or delay. */
  static MetadataResult finish(ClusterMetadata state, long epoch) {
    ClusterMetadata.Builder after = state.toBuilder();
    after.getKeyspacesBuilderList().stream()
        .filter(each -> each.getReplacingEpoch() <= epoch)
        .forEach(Keyspace.Builder::clearReplacingEpoch);
    if (after.getKeyspacesList().stream().allMatch(each -> each.getReplacingEpoch() == 0)) {
      after.clearReplaced();
    }
    return MetadataTransition.done(
        after.build().equals(state) ? state : MetadataTransition.nextEpoch(after.build()).build());
  }

  /** Renames the replacement, and drops the keyspace that had the name. */
  private static ClusterMetadata.Builder swap(
      ClusterMetadata.Builder state, Keyspace replacement, String name) {
    int replaced = MetadataTransition.indexOf(state, name);
    Keyspace.Builder renamed =
        state.getKeyspacesBuilder(MetadataTransition.indexOf(state, replacement.getName()));
    renamed.setName(name);
    if (replaced >= 0) {
      IndexTransition.inherit(renamed, state.getKeyspaces(replaced), state.getEpoch());
      MetadataTransition.remove(state, replaced);
    }
    UserTransition.revoke(state, replacement.getName());
    return state;
  }

  private static Optional<Keyspace> find(ClusterMetadata state, ReplaceKeyspaceRequest request) {
    return state.getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getIncarnation() == request.getReplacement())
        .filter(keyspace -> !Conversions.isHidden(keyspace.getName()))
        .findFirst();
  }

  private static MetadataResult gone(ClusterMetadata state, ReplaceKeyspaceRequest request) {
    return MetadataTransition.refused(
        state,
        Failure.KEYSPACE_GONE,
        "the replacement of keyspace '%s' was dropped".formatted(request.getName()));
  }
}
