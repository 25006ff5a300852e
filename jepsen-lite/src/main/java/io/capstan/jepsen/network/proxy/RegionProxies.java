package io.capstan.jepsen.network.proxy;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.client.shell.local.RegionNetwork;
import io.capstan.client.shell.local.RegionNetwork.Site;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * The process behind {@link RegionNetwork}. Each region is one end of the {@link LinkProxies}, and
 * has a {@link ConnectProxy} on a fixed port, so that nodes and applications outlive a restart of
 * this process. The proxies lead only to the cluster's own ports. Confined to one thread.
 */
public final class RegionProxies implements AutoCloseable {
  private final LinkProxies links = new LinkProxies(Randoms.system(), Ticker.system());
  private final Map<String, ConnectProxy> proxies = new HashMap<>();

  RegionProxies() {}

  /** Serves the requests in a file. The arguments are {@code --config FILE}. */
  public static void main(String[] arguments) {
    try (var proxies = new RegionProxies()) {
      RegionNetwork.serve(Path.of(arguments[1]), proxies::apply);
    }
  }

  /** Adds any new regions and nodes, and sets the latency and the state of every link. */
  void apply(RegionLayout layout, List<Site> sites) {
    sites.forEach(this::add);
    List<String> cut = sites.stream().filter(Site::cut).map(Site::region).toList();
    for (Link link : links.links()) {
      links.setLatency(link, layout.roundTrip(link.from(), link.to()).dividedBy(2));
      if (cut.contains(link.from()) || cut.contains(link.to())) {
        links.disturb(List.of(link), new Disturbance.Cut());
      } else {
        links.heal(List.of(link));
      }
    }
  }

  private void add(Site site) {
    String region = site.region();
    if (!proxies.containsKey(region)) {
      links.attach(region, Map.of());
      IntFunction<Optional<ProxiedPort>> routes =
          port -> links.ownerOf(port).map(to -> links.proxy(region, to, port));
      proxies.put(region, new ConnectProxy(links.eventLoop(), site.proxyPort(), routes));
    }
    site.nodes().stream()
        .filter(address -> links.ownerOf(address.getPort()).isEmpty())
        .forEach(address -> links.open(region, Map.of(address.getPort(), address)));
  }

  @Override
  public void close() {
    links.close();
  }
}
