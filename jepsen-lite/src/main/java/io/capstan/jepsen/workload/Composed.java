package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** A workload assembled from a request generator, a checker and a key distribution. */
record Composed(Components components, Shape shape) implements Workload {
  /** The average number of requests after which a roaming client picks a node again. */
  private static final int REQUESTS_PER_HOP = 3;

  /**
   * The components of a workload.
   *
   * @param fits accepts the lanes on which the workload can run
   * @param hops whether clients move between nodes
   * @param last the operation used for the final reads
   */
  record Components(
      String name,
      String description,
      Predicate<Lane> fits,
      boolean hops,
      OperationGenerator ask,
      OperationGenerator.Words last,
      Judge judge) {}

  @FunctionalInterface
  interface Judge {
    Judgement judge(LaneHistory history, Bounds bounds);
  }

  @Override
  public String name() {
    return components.name();
  }

  @Override
  public String description() {
    return components.description();
  }

  @Override
  public boolean suits(Lane lane) {
    return !lane.drivesLibrary() && components.fits().test(lane);
  }

  @Override
  public Requests requests(int client, List<String> nodes, RandomGenerator random) {
    return new ClientRequests(
        components, new Client(client, shape, random), nodes, client % nodes.size());
  }

  /** The request stream of one client. Not thread-safe. */
  private static final class ClientRequests implements Requests {
    private final Components components;
    private final Client client;
    private final List<String> nodes;
    private String node;

    ClientRequests(Components components, Client client, List<String> nodes, int first) {
      this.components = components;
      this.client = client;
      this.nodes = List.copyOf(nodes);
      this.node = nodes.get(first);
    }

    @Override
    public Request next() {
      if (components.hops() && client.onceIn(REQUESTS_PER_HOP)) {
        node = client.anyOf(nodes);
      }
      String key = client.nextKey();
      OperationGenerator.Words words = components.ask().draw(client, key);
      return new Request(words.operation(), key, words.value(), node);
    }
  }

  @Override
  public List<Request> lastReads(List<Request> sent, List<String> nodes) {
    return ofEachKey(sent, nodes, key -> components.last());
  }

  /** Returns one read per node for each key that was used. */
  static List<Request> ofEachKey(
      List<Request> sent, List<String> nodes, Function<String, OperationGenerator.Words> read) {
    List<Request> reads = new ArrayList<>();
    for (String key : sent.stream().map(Request::key).distinct().sorted().toList()) {
      OperationGenerator.Words last = read.apply(key);
      for (String node : nodes) {
        reads.add(new Request(last.operation(), key, last.value(), node));
      }
    }
    return reads;
  }

  @Override
  public Judgement judge(LaneHistory history, Bounds bounds) {
    return components.judge().judge(history, bounds);
  }
}
