package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A target with three nodes that reports a scripted sequence of leaders. */
final class FakeTarget implements Target {
  /** The script entry for a probe that finds no leader. */
  static final String NOBODY = "";

  private final Deque<String> leaders;

  /** Runs during each probe for the leader. */
  Runnable duringProbe = () -> {};

  /**
   * @param leaders the results of successive probes; the last one repeats
   */
  FakeTarget(String... leaders) {
    this.leaders = new ArrayDeque<>(List.of(leaders));
  }

  @Override
  public Optional<String> leader() {
    duringProbe.run();
    return Optional.ofNullable(leaders.size() > 1 ? leaders.remove() : leaders.peek())
        .filter(leader -> !leader.equals(NOBODY));
  }

  @Override
  public String name() {
    return "fake";
  }

  @Override
  public void start() {}

  @Override
  public List<? extends Node> nodes() {
    return Stream.of("n1", "n2", "n3").map(id -> new RecordingNode(id, new ArrayList<>())).toList();
  }

  @Override
  public List<Lane> lanes() {
    return List.of();
  }

  @Override
  public StoreClient client(Lane lane) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public void awaitServing(Node node) {}

  @Override
  public boolean isSettled() {
    return true;
  }

  @Override
  public void close() {}
}
