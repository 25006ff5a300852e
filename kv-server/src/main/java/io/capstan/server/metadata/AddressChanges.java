package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The handling of member address changes, which are common with containers. A member is identified
 * by its disk, not by its address.
 *
 * <p>A node that restarts at a new address announces it in the peer handshake. Peers accept the
 * address once the member no longer responds at the old one; if it still does, the disk was cloned.
 * The new address is then recorded in the metadata. If all members have moved, they find each other
 * through their configured addresses.
 *
 * <p>Thread-safe; {@link #run} is called by one thread at a time.
 */
public final class AddressChanges {
  private static final Logger LOG = LoggerFactory.getLogger(AddressChanges.class);

  /** The interval between probes. A cloned node is rejected until the next probe. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  private final Node self;
  private final List<String> configured;
  private final MembershipView view;
  private final MetadataGroup metadata;
  private final PeerClient peers;
  private final Ticker ticker;
  private final Consumer<CapstanException> stop;

  /** The IDs of members whose old address is being probed. */
  private final Set<String> probesInFlight = ConcurrentHashMap.newKeySet();

  /** The addresses of clones, with the time at which the original member was found running. */
  private final Map<String, Long> clones = new ConcurrentHashMap<>();

  private final AtomicBoolean claiming = new AtomicBoolean();
  private long triedNanos;

  /** Creates an instance. {@code configured} lists this node's configured peers as host:port. */
  public AddressChanges(
      Node self,
      List<String> configured,
      MembershipView view,
      MetadataGroup metadata,
      PeerClient peers,
      Ticker ticker,
      Consumer<CapstanException> stop) {
    this.self = self;
    this.configured = List.copyOf(configured);
    this.view = view;
    this.metadata = metadata;
    this.peers = peers;
    this.ticker = ticker;
    this.stop = stop;
    this.triedNanos = ticker.nanos() - PAUSE.toNanos();
  }

  /**
   * Handles a node's announcement of its addresses.
   *
   * @throws CapstanException UNAVAILABLE while the node's old address is being probed, or
   *     NODE_ID_TAKEN if the member still responds there
   */
  public void arrived(Node caller) {
    Optional<Node> member = memberAtOtherAddress(caller);
    if (member.isEmpty() || caller.getId().equals(self.getId())) {
      // A clone of this node must get a response, so that it detects the conflict and stops.
      return;
    }
    Long refused = clones.get(caller.getAddress());
    if (refused != null && ticker.nanos() - refused < PAUSE.toNanos()) {
      throw cloneError(member.get(), caller);
    }
    if (probesInFlight.add(caller.getId())) {
      Futures.reportFailure(
          respondsAtOldAddress(member.get(), caller)
              .thenAccept(runs -> decide(caller, runs))
              .whenComplete((done, failure) -> probesInFlight.remove(caller.getId())));
    }
    if (memberAtOtherAddress(caller).isPresent()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "node '%s' was at %s; checking whether it is still running there; try again"
              .formatted(caller.getId(), member.get().getAddress()));
    }
  }

  /** Returns the member with the caller's ID if it is known at different addresses. */
  private Optional<Node> memberAtOtherAddress(Node caller) {
    return view.members().stream()
        .filter(node -> node.getId().equals(caller.getId()))
        .filter(node -> !IdentityChecks.sameAddresses(node, caller))
        .findFirst();
  }

  private void decide(Node caller, boolean runsAtOldAddress) {
    if (runsAtOldAddress) {
      clones.put(caller.getAddress(), ticker.nanos());
    } else {
      LOG.info("Node {} is now at {}", caller.getId(), caller.getAddress());
      view.moved(caller);
    }
  }

  private static CapstanException cloneError(Node member, Node caller) {
    return CapstanException.of(
        Failure.NODE_ID_TAKEN,
        "node '%s' runs at %s, so the one at %s has a copy of its disk; stop it"
            .formatted(caller.getId(), member.getAddress(), caller.getAddress()));
  }

  /**
   * Returns whether another process responds as the member at its old address. The old address may
   * also route to the caller itself, which does not count.
   */
  private CompletionStage<Boolean> respondsAtOldAddress(Node member, Node caller) {
    return peers
        .hello(member.getAddress())
        .handle((answer, failure) ->
            answer != null
                && answer.getNode().getId().equals(caller.getId())
                && answer.getNode().getIncarnation().equals(caller.getIncarnation())
                && !IdentityChecks.sameAddresses(answer.getNode(), caller));
  }

  /**
   * Publishes this node's new addresses, and probes configured addresses that match no member.
   * Called periodically; never blocks.
   */
  public void run() {
    ClusterState state = view.get();
    Optional<Node> member = state.node(self.getId());
    if (member.isEmpty() || ticker.nanos() - triedNanos < PAUSE.toNanos()) {
      return;
    }
    triedNanos = ticker.nanos();
    if (!IdentityChecks.sameAddresses(member.get(), self)) {
      claim(state, member.get());
    }
    List<String> addresses = view.members().stream().map(Node::getAddress).toList();
    for (String address : configured) {
      if (!addresses.contains(address) && !address.equals(self.getAddress())) {
        // Nothing may be listening at a configured address.
        Futures.onCompletion(
            peers.hello(address),
            (hello, unreachable) -> {
              if (unreachable == null) {
                onHello(hello);
              }
            });
      }
    }
  }

  private void onHello(HelloResponse answer) {
    try {
      if (view.get().refusal(answer.getNode()).isEmpty()) {
        arrived(answer.getNode());
      }
    } catch (CapstanException unconfirmed) {
      LOG.debug(
          "The new address of {} is not confirmed yet", answer.getNode().getId(), unconfirmed);
    }
  }

  /** Records this node's addresses in the metadata, or stops it if it clones a running member. */
  private void claim(ClusterState state, Node member) {
    if (!claiming.compareAndSet(false, true)) {
      return;
    }
    MetadataCommand command =
        MetadataCommand.newBuilder().setMoveNode(self.toBuilder().clearRegion()).build();
    Futures.onCompletion(
        respondsAtOldAddress(member, self)
            .thenCompose(runs -> {
              if (runs) {
                stop.accept(cloneError(member, self));
                return CompletableFuture.completedFuture(null);
              }
              return Hellos.of(peers, view.members())
                  .thenCompose(hellos -> {
                    requireAddresses(state, hellos);
                    return metadata.propose(command);
                  });
            }),
        (done, failure) -> {
          claiming.set(false);
          if (failure != null) {
            LOG.info(
                "Cannot record this node's new address in the metadata yet: {}",
                failure.getMessage());
          }
        });
  }

  private void requireAddresses(ClusterState state, Map<String, HelloResponse> hellos) {
    List<String> others =
        state.metadataGroup().getReplicasList().stream()
            .filter(node -> !node.equals(self.getId()))
            .toList();
    Hellos.require(others, hellos, Feature.ADDRESS_CHANGES);
  }
}
