package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The discovery step of cluster bootstrap. Each initial member calls all the others until every one
 * has reported its disk incarnation.
 *
 * <p>Raft peers are identified by node and disk incarnation (elections.md R4), so no group can be
 * opened until all incarnations are known. A member whose cluster has already formed responds with
 * the member list, from which a restarting initial member learns whether the cluster still knows it
 * by the same disk.
 *
 * <p>Thread safety: {@link #run} is called once; the calls complete on any thread.
 */
public final class Formation {
  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int ATTEMPTS_BETWEEN_REPORTS = 100;

  private final Node self;
  private final List<Node> initialNodes;
  private final PeerClient peers;
  private final ScheduledExecutorService scheduler;
  private final Map<String, Node> answered = new ConcurrentHashMap<>();
  private final AtomicInteger format = new AtomicInteger(Feature.LATEST_FORMAT);
  private final AtomicInteger attempts = new AtomicInteger();
  private final CompletableFuture<List<Node>> formed = new CompletableFuture<>();

  /** Creates the discovery step. The initial members (ID and address only) include this node. */
  public Formation(
      Node self, List<Node> initialNodes, PeerClient peers, ScheduledExecutorService scheduler) {
    this.self = self;
    this.initialNodes = List.copyOf(initialNodes);
    this.peers = peers;
    this.scheduler = scheduler;
    answered.put(self.getId(), self);
  }

  /**
   * Calls the other initial members until all have responded, without a time limit.
   *
   * @return the initial members in configured order, each with its disk incarnation and addresses;
   *     fails if one of them rejects this node
   */
  public CompletionStage<List<Node>> run() {
    attempt();
    return formed;
  }

  /** Returns the new cluster's format after {@link #run}, or 0 if a member runs release 2. */
  public int format() {
    return Feature.CLUSTER_FORMAT.isIn(format.get()) ? format.get() : 0;
  }

  private void attempt() {
    if (formed.isDone()) {
      return;
    }
    List<Node> missing =
        initialNodes.stream().filter(node -> !answered.containsKey(node.getId())).toList();
    if (missing.isEmpty()) {
      formed.complete(initialNodes.stream().map(node -> responder(node.getId())).toList());
      return;
    }
    if (attempts.incrementAndGet() % ATTEMPTS_BETWEEN_REPORTS == 0) {
      LOG.warn("Still waiting for the initial members {}", addresses(missing));
    }
    List<CompletableFuture<?>> calls = new ArrayList<>();
    missing.forEach(node -> calls.add(call(node).toCompletableFuture()));
    Futures.reportFailure(
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> attemptLater()));
  }

  private void attemptLater() {
    long pause = answered.size() == initialNodes.size() ? 0 : PAUSE.toMillis();
    if (!scheduler.isShutdown()) {
      var unused = scheduler.schedule(this::attempt, pause, TimeUnit.MILLISECONDS);
    }
  }

  private CompletionStage<?> call(Node node) {
    return peers
        .hello(node.getAddress())
        .handle((response, failure) -> {
          try {
            if (failure == null) {
              accept(node, response);
            } else {
              throwIfPermanent(node, failure);
            }
          } catch (CapstanException refusal) {
            formed.completeExceptionally(refusal);
          }
          return null;
        });
  }

  private void accept(Node node, HelloResponse response) {
    Node answer = response.getNode();
    if (!answer.getId().equals(node.getId())) {
      throw CapstanException.of(
          Failure.NODE_ID_TAKEN,
          "initial-nodes says that '%s' is at %s, but the node there is '%s'"
              .formatted(node.getId(), node.getAddress(), answer.getId()));
    }
    checkMayBootstrap(self, response);
    format.accumulateAndGet(response.getMetadataFormat(), Math::min);
    answered.put(answer.getId(), answer);
  }

  /** Throws unless the peer has no cluster, or one that was formed with this node's disk. */
  static void checkMayBootstrap(Node self, HelloResponse peer) {
    IdentityChecks.checkKnown(peer.getMembersList(), self);
    checkNotInOtherCluster(self, peer.getNode(), peer.getMembersList());
    if (Joining.hasRejoined(peer.getMembersList(), self)) {
      throw CapstanException.of(
          Failure.DISK_REPLACED, "this node was stopped while it was rejoining");
    }
  }

  /**
   * Throws if the peer already belongs to a cluster without this node. Bootstrapping would take
   * over that cluster and lose its data.
   */
  private static void checkNotInOtherCluster(Node self, Node node, List<Node> members) {
    if (members.isEmpty()
        || members.stream().anyMatch(member -> member.getId().equals(self.getId()))) {
      return;
    }
    throw CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "'%s' already belongs to a cluster with the members %s. To add this node to it, start it with --join=%s instead of initial-nodes"
            .formatted(
                node.getId(), members.stream().map(Node::getId).toList(), node.getAddress()));
  }

  private static void throwIfPermanent(Node node, Throwable failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    if (cause instanceof CapstanException refusal && !refusal.failure().retryable()) {
      throw refusal;
    }
    LOG.debug("{} at {} is not responding yet", node.getId(), node.getAddress(), cause);
  }

  private Node responder(String id) {
    Node node = answered.get(id);
    if (node == null) {
      throw new AssertionError(id);
    }
    return node;
  }

  private static List<String> addresses(List<Node> nodes) {
    return nodes.stream().map(node -> node.getId() + "=" + node.getAddress()).toList();
  }
}
