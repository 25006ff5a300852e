package io.capstan.client.transport;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A client's seeds, with one channel each and the node that last responded on it. Thread-safe. */
final class Seeds {
  private final List<String> addresses;
  private final Function<String, ManagedChannel> opener;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final Map<String, Responder> responders = new ConcurrentHashMap<>();

  /** The seed that responded first, which is the nearest if all were asked at once. */
  private volatile @Nullable String fastest;

  Seeds(List<String> addresses, Function<String, ManagedChannel> opener) {
    this.addresses = addresses.stream().distinct().toList();
    this.opener = opener;
  }

  boolean contains(String address) {
    return addresses.contains(address);
  }

  ManagedChannel channel(String seed) {
    return channels.computeIfAbsent(seed, opener);
  }

  boolean owns(ManagedChannel channel) {
    return channels.containsValue(channel);
  }

  void responded(String seed, Responder node) {
    responders.put(seed, node);
    if (fastest == null) {
      fastest = seed;
    }
  }

  /** Returns the node that last responded at a seed's address. */
  Optional<Responder> responder(String seed) {
    return Optional.ofNullable(responders.get(seed));
  }

  /** Returns true if some seed leads to the node that advertises the address. */
  boolean leadTo(String advertised) {
    for (Responder node : responders.values()) {
      if (node.address().equals(advertised)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the order in which to try the seeds. Connected seeds come first. After a first attempt,
   * they alternate with the unused ones, because a seed may be cut off from the other nodes.
   */
  List<String> after(@Nullable String previous) {
    List<String> rotation = new ArrayList<>(addresses);
    Collections.rotate(
        rotation,
        previous == null
            ? -Math.max(0, rotation.indexOf(fastest))
            : -1 - rotation.indexOf(previous));
    List<String> first =
        rotation.stream()
            .filter(seed ->
                isReady(seed) || (previous != null && state(seed) == ConnectivityState.IDLE))
            .toList();
    return Stream.concat(first.stream(), rotation.stream()).distinct().toList();
  }

  boolean isReady(String seed) {
    return state(seed) == ConnectivityState.READY;
  }

  private ConnectivityState state(String seed) {
    ManagedChannel channel = channels.get(seed);
    return channel == null ? ConnectivityState.IDLE : channel.getState(false);
  }
}
