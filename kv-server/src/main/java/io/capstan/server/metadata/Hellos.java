package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Probes of members' liveness, epoch and format by means of the peer handshake. */
public final class Hellos {
  private Hellos() {}

  /** Returns the response of each member that responds in time, by node ID. Never fails. */
  public static CompletionStage<Map<String, HelloResponse>> of(
      PeerClient peers, Collection<Node> members) {
    Map<String, HelloResponse> answers = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        members.stream()
            .map(member ->
                peers
                    .hello(member.getAddress())
                    .handle((answer, failure) -> note(answers, member, answer))
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls).thenApply(done -> answers);
  }

  /** Returns the epoch of each member that responds in time, by node ID. Never fails. */
  public static CompletionStage<Map<String, Long>> epochs(
      PeerClient peers, Collection<Node> members) {
    return of(peers, members)
        .thenApply(answers ->
            answers.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().getEpoch())));
  }

  /** Throws VERSION_UNSUPPORTED unless all given nodes responded and have the feature. */
  public static void require(
      Collection<String> nodes, Map<String, HelloResponse> hellos, Feature feature) {
    requireFormat(nodes, hellos, feature.format());
  }

  /**
   * Throws VERSION_UNSUPPORTED unless all given nodes responded and can apply the command. A
   * metadata replica on an earlier release would halt on it.
   */
  static void requireSupport(
      Collection<String> nodes, Map<String, HelloResponse> hellos, MetadataCommand command) {
    requireFormat(nodes, hellos, MetadataFormats.of(command));
  }

  private static void requireFormat(
      Collection<String> nodes, Map<String, HelloResponse> hellos, byte format) {
    for (String node : nodes) {
      HelloResponse hello = hellos.get(node);
      if (hello == null || hello.getMetadataFormat() < format) {
        throw CapstanException.of(
            Failure.VERSION_UNSUPPORTED,
            "node %s is not responding, or runs an earlier release".formatted(node));
      }
    }
  }

  private static boolean note(
      Map<String, HelloResponse> answers, Node member, @Nullable HelloResponse answer) {
    if (answer != null && answer.getNode().getId().equals(member.getId())) {
      answers.put(member.getId(), answer);
      return true;
    }
    return false;
  }
}
