package io.capstan.jepsen.lab.load;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Five nodes, divided into the two sides of a partition. */
public record Sides(List<String> two, List<String> three) {
  public static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");

  private static final int SMALLER_SIDE = 2;

  public static Sides random(RandomGenerator random) {
    List<String> left = new ArrayList<>(NODES);
    List<String> nodes = new ArrayList<>();
    while (!left.isEmpty()) {
      nodes.add(left.remove(random.nextInt(left.size())));
    }
    return new Sides(nodes.subList(0, SMALLER_SIDE), nodes.subList(SMALLER_SIDE, nodes.size()));
  }

  /** Cuts all links between the two sides until the network is healed. */
  public void cut(FaultyNetwork network) {
    Set<Link> links = new HashSet<>();
    two.forEach(one -> links.addAll(Link.around(one, three)));
    network.disturb(links, new Disturbance.Cut());
  }
}
