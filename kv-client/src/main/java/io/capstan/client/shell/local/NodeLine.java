package io.capstan.client.shell.local;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import java.util.List;
import java.util.Optional;

/**
 * A node's process and reported status. {@code member} is false if it is known to be removed. Only
 * a {@code local} node has a known process.
 */
record NodeLine(
    String id,
    String address,
    boolean local,
    Optional<ProcessHandle> process,
    Optional<GetNodeStatusResponse> status,
    boolean member) {
  NodeLine unanswered() {
    return new NodeLine(id, address, local, process, Optional.empty(), member);
  }

  NodeLine notMember() {
    return new NodeLine(id, address, local, process, status, false);
  }

  boolean isDown() {
    return process.isEmpty() && status.isEmpty();
  }

  boolean isUp() {
    return local ? process.isPresent() : status.isPresent();
  }

  boolean ready() {
    return status.map(GetNodeStatusResponse::getReady).orElse(false);
  }

  /** Returns the region that the node reports, or an empty string. */
  String region() {
    return status.map(GetNodeStatusResponse::getRegion).orElse("");
  }

  String state() {
    if (ready()) {
      return "ready";
    }
    return status
        .map(s -> "not ready: " + s.getNotReadyBecause())
        .orElseGet(this::unresponsiveState);
  }

  private String unresponsiveState() {
    if (!local) {
      return "does not answer";
    }
    return process
        .map(p -> NodeProcess.hangs(p).map(NodeProcess.Hang::text).orElse("does not answer"))
        .orElse(member ? "down" : "down, and no member of the cluster");
  }

  /** Returns the shards that the node reports it leads. */
  List<ShardStatus> led() {
    return shards().stream().filter(shard -> shard.getLeader().equals(id)).toList();
  }

  List<ShardStatus> shards() {
    return status.map(GetNodeStatusResponse::getShardsList).orElse(List.of());
  }
}
