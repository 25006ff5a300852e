package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.HelloRequest;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.server.transport.Greeting;
import io.capstan.v1.Node;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The server side of the peer handshake. It verifies that a caller belongs to this cluster and is
 * the node that it claims to be. Thread-safe.
 */
public final class Greeter {
  private final Greeting greeting;
  private final List<Node> expected;
  private final Supplier<ClusterState> cluster;
  private final BooleanSupplier recovering;
  private final Consumer<Node> arrivals;
  private final Supplier<List<Long>> leads;

  /**
   * Creates the handshake handler of one node.
   *
   * @param expected the configured initial members (ID and address), used until the cluster has
   *     formed
   * @param recovering whether the local log may still contain unapplied membership commands, in
   *     which case no caller can be verified
   * @param arrivals called for each member that connects; throws to reject one whose address has
   *     changed
   * @param leads supplies the lineages of the STRONG shards that this node leads
   */
  public Greeter(
      Greeting greeting,
      List<Node> expected,
      Supplier<ClusterState> cluster,
      BooleanSupplier recovering,
      Consumer<Node> arrivals,
      Supplier<List<Long>> leads) {
    this.greeting = greeting;
    this.expected = List.copyOf(expected);
    this.cluster = cluster;
    this.recovering = recovering;
    this.arrivals = arrivals;
    this.leads = leads;
  }

  public String clusterId() {
    return greeting.clusterId();
  }

  /**
   * Handles a handshake request.
   *
   * @throws CapstanException WRONG_CLUSTER, VERSION_UNSUPPORTED, NODE_ID_TAKEN, DISK_REPLACED, or
   *     UNAVAILABLE while this node cannot verify the caller
   */
  public HelloResponse answer(HelloRequest request) {
    greeting
        .refusal(request)
        .ifPresent(refusal -> {
          throw refusal;
        });
    if (!cluster.get().formed() && recovering.getAsBoolean()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "node '%s' is still recovering its cluster membership; try again"
              .formatted(greeting.self().getId()));
    }
    // Read the state after the recovery check, so that it includes all replayed commands.
    ClusterState state = cluster.get();
    if (request.getMetadataFormat() < state.metadata().getFormat()) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "node %s runs a release that this cluster no longer works with; upgrade it"
              .formatted(request.getNode().getId()));
    }
    if (state.formed()) {
      IdentityChecks.checkDisk(state.nodes(), request.getNode());
      arrivals.accept(request.getNode());
    } else {
      IdentityChecks.checkExpected(expected, request.getNode());
    }
    List<Long> led = leads.get();
    return HelloResponse.newBuilder()
        .setClusterId(greeting.clusterId())
        .setNode(Topology.asOf(request.getMetadataFormat(), greeting.self()))
        .setFormats(greeting.formats().toProto())
        .addAllMembers(state.nodes())
        .setMetadataFormat(Feature.LATEST_FORMAT)
        .setEpoch(state.epoch())
        .setLeads(led.size())
        .addAllLedLineages(led)
        .build();
  }
}
