package io.capstan.server.config;

import io.capstan.ring.Member;
import java.nio.file.Path;
import java.util.List;

/**
 * The identity and placement attributes of this node.
 *
 * @param id the node's permanent ID, unique in the cluster
 * @param directory the data directory
 * @param region the site that contains the zone, or empty
 * @param zone the failure domain; nodes in one zone may fail together
 * @param weight the node's share of the replicas, relative to the other nodes' weights
 * @param faults the faults to inject, for Capstan's own tests
 */
public record NodeConfig(
    String id, Path directory, String region, String zone, int weight, List<Fault> faults) {
  static final Setting<String> ID =
      Setting.required(
          "node-id",
          ValueTypes.name(),
          "this node's ID, unique in the cluster",
          "only the operator can choose it; it is stored in the directory and never changes");

  static final Setting<Path> DIRECTORY =
      Setting.of(
          "directory",
          ValueTypes.path(),
          "capstan-data",
          "directory for the node's identity, rows, Raft logs and log files",
          "works without root; in production, use a dedicated disk");

  static final Setting<String> REGION =
      Setting.of(
          "region",
          ValueTypes.nameOrEmpty(),
          "",
          "the site, such as a datacenter, that contains the node's zone. It is read"
              + " only when the node first joins",
          "a cluster at one site needs no regions");

  static final Setting<String> ZONE =
      Setting.of(
          "zone",
          ValueTypes.name(),
          "default",
          "the node's failure domain, such as a rack. Each shard's replicas go to as"
              + " many zones as possible",
          "a cluster with a single zone has no failure domains");

  static final Setting<Integer> WEIGHT =
      Setting.of(
          "weight",
          ValueTypes.integer(1, Member.WEIGHT_MAX),
          "100",
          "this node's share of the replicas, relative to the weights of the other nodes",
          "leaves room for both smaller and larger machines");

  static final Setting<List<Fault>> FAULTS =
      Setting.of(
          "faults",
          ValueTypes.listOf(ValueTypes.fault()),
          "",
          "faults to inject when testing Capstan itself; releases have none and refuse them",
          "a node with a fault breaks its guarantees");

  static final Section SECTION =
      new Section("Node", List.of(ID, DIRECTORY, REGION, ZONE, WEIGHT, FAULTS), List.of());

  public NodeConfig {
    faults = List.copyOf(faults);
  }

  static NodeConfig of(Values values) {
    return new NodeConfig(
        values.get(ID),
        values.get(DIRECTORY),
        values.get(REGION),
        values.get(ZONE),
        values.get(WEIGHT),
        values.get(FAULTS));
  }
}
