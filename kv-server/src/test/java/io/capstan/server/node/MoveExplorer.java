package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PlanReplicas;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.node.MoveSchedule.Fault;
import io.capstan.server.node.MoveSchedule.Step;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.strong.raft.PlainRatis;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RaftNetwork;
import io.capstan.server.strong.raft.RaftNetwork.Configuration;
import io.capstan.server.strong.raft.RaftNetwork.Kind;
import io.capstan.server.strong.raft.RaftNetwork.Message;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.testing.Await;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One move of a replica between real in-process Ratis groups, under the faults of a {@link
 * MoveSchedule}. The metadata is the product's state machine, without a Raft group of its own.
 *
 * <p>A run checks that no two replicas commit different entries at one index, that a running quorum
 * serves after the faults, that the move ends once all nodes run, and that acknowledged writes
 * survive.
 */
final class MoveExplorer implements MetadataGroup.Log, AutoCloseable {
  private static final String CLUSTER = "explored";
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
  private static final Duration FIRST_STEP_MAX = Duration.ofSeconds(20);
  private static final Duration NEXT_STEP_MAX = Duration.ofSeconds(3);
  private static final Duration FAULTS_LAST = Duration.ofMillis(1500);

  /** Long enough for each side to elect a leader and commit. */
  private static final Duration PARTITION_LASTS = Duration.ofSeconds(4);

  /** The properties that a run can find violated. */
  enum Property {
    AGREEMENT,
    DURABILITY,
    QUORUM_SERVES,
    MOVE_ENDS
  }

  /** A violated property, with the trace of the run. */
  static final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;
    final Property property;

    Violation(Property property, String message) {
      super(property + ": " + message);
      this.property = property;
    }
  }

  final long lineage = MetadataTransition.shardLineage(CLUSTER, 0);
  final RaftNetwork network = new RaftNetwork();
  final ExploredLog log = new ExploredLog();

  /** If false, reconfiguration and voting behave as in release 2. */
  volatile boolean fixed;

  volatile Duration transferTime = Duration.ofMillis(100);
  volatile boolean moving = true;
  volatile boolean writing = true;
  volatile boolean purging;

  /** The victims of the current partition, which do not learn of changes to the metadata. */
  volatile List<String> cutOff = List.of();

  private final Map<String, ExploredNode> nodes = new TreeMap<>();
  private final MetadataApplier metadata =
      new MetadataApplier(
          new MemoryRowStore(), state -> nodes.values().forEach(node -> node.view.advance(state)));
  private final ExecutorService restarts = Threads.fixed("explorer-restarts", 1);
  private final List<String> trace = new CopyOnWriteArrayList<>();
  private final List<Predicate<Message>> rules = new CopyOnWriteArrayList<>();
  private final AtomicInteger snapshots = new AtomicInteger();
  private final long startNanos = System.nanoTime();
  private final Duration quorumServesWithin;
  private long metadataIndex;
  private volatile String lastLeader = "n1";

  private final Object faults = new Object();

  // Guarded by faults.
  private final Deque<Fault> pending = new ArrayDeque<>();
  private Step firstStep = Step.PLANNED;
  private int configurationsSent;
  private boolean struck;
  private List<String> before = List.of();
  private List<String> after = List.of();

  /** Starts four nodes, of which three hold the shard. */
  MoveExplorer(Path directory, boolean fixed) throws IOException {
    this.fixed = fixed;
    this.quorumServesWithin = Duration.ofSeconds(fixed ? 45 : 8);
    NODES.forEach(id -> nodes.put(id, new ExploredNode(this, id, directory.resolve(id))));
    Bootstrap.Builder bootstrap =
        Bootstrap.newBuilder()
            .setClusterId(CLUSTER)
            .setStrongShards(1)
            .setReplication(3)
            .setFormat(Feature.LATEST_FORMAT);
    for (ExploredNode node : nodes.values()) {
      bootstrap
          .addNodesBuilder()
          .setId(node.id())
          .setZone(node.id())
          .setWeight(100)
          .setIncarnation(node.spec.incarnation())
          .setRaftAddress(node.spec.raftAddress());
    }
    propose(MetadataCommand.newBuilder().setBootstrap(bootstrap));
    network.drop(message ->
        !this.fixed
            && message.kind() == Kind.VOTE
            && node(message.to())
                .group()
                .filter(voter -> PlainRatis.ignoresCandidate(voter, message.from()))
                .isPresent());
    network.onConfiguration(this::configurationSent);
    startAll();
    Await.until("the shard serves", () -> !log.acknowledged().isEmpty());
  }

  /**
   * Runs a schedule.
   *
   * @throws Violation if a property does not hold
   */
  void run(MoveSchedule schedule) throws Exception {
    trace(schedule.toString());
    if (schedule.purges()) {
      startPurging();
    }
    if (schedule.returns()) {
      plan(replacing(follower()));
      awaitMoved();
    }
    List<String> planned = replacing(schedule.leaderLeaves() ? awaitLeader() : follower());
    synchronized (faults) {
      before = shard().getReplicasList();
      after = planned;
      firstStep = schedule.firstStep();
      configurationsSent = 0;
      pending.addAll(schedule.faults());
    }
    String leader = awaitLeader();
    plan(planned);
    reached(Step.PLANNED, leader);
    awaitFaults();
    checkQuorumServes();
    moving = true;
    startAll();
    awaitMoved();
    checkWritesSurvive();
  }

  /** Purges all logs from now on, and blocks until the leader's no longer has its first entries. */
  void startPurging() {
    purging = true;
    int writes = log.acknowledged().size() + 60;
    Await.until("the log is long enough to be purged", () -> log.acknowledged().size() > writes);
  }

  /** Returns the current replicas, with the node that has none in the place of one of them. */
  List<String> replacing(String leaving) {
    return NODES.stream().filter(id -> !id.equals(leaving)).toList();
  }

  String follower() {
    String leader = awaitLeader();
    return shard().getReplicasList().stream()
        .filter(id -> !id.equals(leader))
        .findFirst()
        .orElseThrow();
  }

  String spare() {
    return NODES.stream()
        .filter(id -> !shard().getReplicasList().contains(id))
        .findFirst()
        .orElseThrow();
  }

  String awaitLeader() {
    AtomicReference<String> found = new AtomicReference<>("");
    Await.until("a node leads", () -> !found.updateAndGet(none -> leader()).isEmpty());
    return Objects.requireNonNull(found.get());
  }

  @Override
  public String leader() {
    return nodes.values().stream()
        .flatMap(node -> node.group().stream())
        .filter(RaftGroup::leads)
        .max(Comparator.comparingLong(RaftGroup::term))
        .map(RaftGroup::nodeId)
        .orElse("");
  }

  synchronized void plan(List<String> replicas) {
    trace("planned " + replicas);
    PlanReplicas.Builder plan = PlanReplicas.newBuilder().setEpoch(node("n1").view.get().epoch());
    plan.addGroupsBuilder().setLineage(lineage).addAllReplicas(replicas);
    propose(MetadataCommand.newBuilder().setPlanReplicas(plan));
  }

  private void propose(MetadataCommand.Builder command) {
    byte[] entry =
        ByteString.copyFrom(new byte[] {Feature.LATEST_FORMAT})
            .concat(command.build().toByteString())
            .toByteArray();
    var unused = submit(entry);
  }

  @Override
  public synchronized CompletionStage<Object> submit(byte[] entry) {
    return CompletableFuture.completedFuture(
        metadata.apply(new LogPosition(1, metadataIndex++), ByteBuffer.wrap(entry)));
  }

  void snapshotRequested(String source) {
    snapshots.incrementAndGet();
    trace("a snapshot is fetched from " + source);
    reached(Step.SNAPSHOT, source);
  }

  int snapshots() {
    return snapshots.get();
  }

  private void configurationSent(String leader) {
    lastLeader = leader;
    List<Configuration> sent = network.configurations();
    trace(leader + " sends " + sent.get(sent.size() - 1));
    synchronized (faults) {
      if (!struck
          && sent.size() > 1
          && sent.get(sent.size() - 1).repeats(sent.get(sent.size() - 2))) {
        return; // the first entry of a new leader is not a step of the move
      }
      List<Step> steps = List.of(Step.values());
      int step = steps.indexOf(Step.FIRST_CONFIGURATION) + configurationsSent++;
      reached(steps.get(Math.min(step, steps.size() - 1)), leader);
    }
  }

  private void reached(Step step, String leader) {
    synchronized (faults) {
      if (!pending.isEmpty() && (struck || step.compareTo(firstStep) >= 0)) {
        struck = true;
        strike(pending.remove(), leader);
      }
    }
  }

  /** Blocks until all faults have struck. One whose step does not come strikes anyway. */
  private void awaitFaults() throws Exception {
    var unused =
        Poll.system()
            .until(FIRST_STEP_MAX, () -> hasStruck() || shard().getPlannedReplicasCount() == 0);
    for (int left = pendingFaults(); left > 0; left = pendingFaults()) {
      restarts.submit(() -> {}).get(); // a slow restart must not use up the time for the next step
      int waiting = left;
      if (!hasStruck() || !Poll.system().until(NEXT_STEP_MAX, () -> pendingFaults() < waiting)) {
        reached(Step.FOURTH_CONFIGURATION, leader().isEmpty() ? lastLeader : leader());
      }
    }
    unused =
        Poll.system()
            .until(
                cutOff.isEmpty() ? FAULTS_LAST : PARTITION_LASTS, () -> !log.conflicts().isEmpty());
  }

  private boolean hasStruck() {
    synchronized (faults) {
      return struck;
    }
  }

  private int pendingFaults() {
    synchronized (faults) {
      return pending.size();
    }
  }

  private void strike(Fault fault, String leader) {
    List<String> victims =
        NODES.stream().filter(id -> !id.equals(leader) && isVictim(fault.victims(), id)).toList();
    trace("%s with leader %s and victims %s".formatted(fault, leader, victims));
    cutOff = fault.network() == MoveSchedule.Network.PARTITION ? victims : List.of();
    List<Predicate<Message>> earlier = List.copyOf(rules);
    Predicate<Message> entries =
        message ->
            message.kind() != Kind.VOTE
                && message.from().equals(leader)
                && victims.contains(message.to());
    switch (fault.network()) {
      case HEALTHY -> {}
      case DROP_APPENDS -> drop(entries);
      case DROP_APPENDS_AND_RIVALS ->
          drop(
              entries.or(message -> message.kind() == Kind.VOTE && !message.from().equals(leader)));
      case DELAY -> network.delay(message -> victims.contains(message.to()) ? 300 : 0);
      case PARTITION ->
          drop(message -> victims.contains(message.from()) != victims.contains(message.to()));
    }
    earlier.forEach(network::restore);
    rules.removeAll(earlier);
    switch (fault.action()) {
      case NONE -> {}
      case DEPOSE_LEADER ->
          restarts.execute(() -> node(leader).group().ifPresent(PlainRatis::stepDown));
      case RESTART_LEADER -> stop(leader, true);
      case STOP_LEADER -> stop(leader, false);
      case RESTART_VICTIM -> victims.stream().findFirst().ifPresent(id -> stop(id, true));
      case STOP_VICTIM -> victims.stream().findFirst().ifPresent(id -> stop(id, false));
      case PURGE -> purging = true;
      case CANCEL_MOVE -> plan(before);
    }
  }

  private boolean isVictim(MoveSchedule.Victims victims, String id) {
    boolean old = before.contains(id);
    boolean next = after.contains(id);
    return switch (victims) {
      case STAYING -> old && next;
      case LEAVING -> !next;
      case JOINING -> !old;
      case OLD_FOLLOWERS -> old;
      case NEW_FOLLOWERS -> next;
      case MOVING -> old != next;
      case ALL_FOLLOWERS -> true;
    };
  }

  private void drop(Predicate<Message> rule) {
    rules.add(rule);
    network.drop(rule);
  }

  /** Crashes a node now, and stops it on another thread, because a message may be waiting. */
  void stop(String id, boolean restart) {
    node(id).crash();
    var unused =
        restarts.submit(() -> {
          node(id).stop();
          if (restart) {
            node(id).start();
          }
          return id;
        });
  }

  private void startAll() throws IOException {
    for (ExploredNode node : nodes.values()) {
      node.start();
    }
  }

  /**
   * Freezes the move, stops as many nodes as leave a quorum, the leader first, and heals the rest.
   */
  private void checkQuorumServes() throws Exception {
    checkAgreement();
    moving = false;
    restarts.submit(() -> {}).get();
    List<Configuration> sent = network.configurations();
    String leader = leader();
    Set<String> up = new TreeSet<>(NODES);
    Stream<String> down = NODES.stream().filter(id -> !node(id).isRunning());
    for (String id :
        Stream.of(Stream.of(leader), down, NODES.stream()).flatMap(ids -> ids).toList()) {
      if (up.remove(id) && !isQuorum(up)) {
        up.add(id);
      }
    }
    trace("only %s run, after %d configurations".formatted(up, sent.size()));
    NODES.stream().filter(id -> !up.contains(id)).forEach(id -> stop(id, false));
    restarts.submit(() -> {}).get();
    rules.forEach(network::restore);
    network.delay(message -> 0);
    cutOff = List.of();
    for (String id : up) {
      node(id).start();
    }
    int writes = log.acknowledged().size();
    // A change that Ratis had begun can still make these nodes less than a quorum.
    require(
        Property.QUORUM_SERVES,
        quorumServesWithin,
        () -> log.acknowledged().size() > writes + 1 || !isQuorum(up));
  }

  /** Tests the last committed configuration, and each later one that may yet commit. */
  private boolean isQuorum(Set<String> up) {
    List<Configuration> sent = network.configurations();
    Configuration committed =
        sent.stream()
            .filter(each -> log.termAt(each.index()) == each.term())
            .max(Comparator.comparingLong(Configuration::index))
            .orElseThrow();
    return committed.isQuorum(up)
        && sent.stream()
            .filter(each ->
                each.index() > committed.index()
                    && each.term() >= committed.term()
                    && log.termAt(each.index()) < 0)
            .allMatch(each -> each.isQuorum(up));
  }

  void awaitMoved() {
    require(
        Property.MOVE_ENDS,
        Await.LONGEST,
        () ->
            shard().getPlannedReplicasCount() + shard().getNextReplicasCount() == 0
                && nodes.values().stream()
                    .allMatch(node ->
                        shard().getReplicasList().contains(node.id()) || node.group().isEmpty()));
  }

  void checkWritesSurvive() {
    Set<String> acknowledged = log.acknowledged();
    require(
        Property.DURABILITY,
        Await.LONGEST,
        () ->
            shard().getReplicasList().stream()
                .allMatch(id ->
                    Set.copyOf(node(id).replica.snapshot().payloads()).containsAll(acknowledged)));
  }

  private void require(Property property, Duration limit, BooleanSupplier holds) {
    boolean held =
        Poll.system().until(limit, () -> !log.conflicts().isEmpty() || holds.getAsBoolean());
    checkAgreement();
    if (!held) {
      nodes.values().forEach(node -> trace(node.id() + ": " + node.group().map(RaftGroup::status)));
      throw violation(property, "not within " + limit);
    }
  }

  private void checkAgreement() {
    if (!log.conflicts().isEmpty()) {
      throw violation(Property.AGREEMENT, log.conflicts().get(0));
    }
  }

  private Violation violation(Property property, String what) {
    return new Violation(property, what + "\n" + String.join("\n", trace));
  }

  void trace(String event) {
    trace.add("%6d ms %s".formatted((System.nanoTime() - startNanos) / 1_000_000, event));
  }

  Shard shard() {
    return node("n1").view.get().shard(0);
  }

  ExploredNode node(String id) {
    return Objects.requireNonNull(nodes.get(id), id);
  }

  List<RaftPeerSpec> specs(List<String> ids) {
    return ids.stream().map(id -> node(id).spec).toList();
  }

  @Override
  public void close() throws IOException {
    writing = false;
    restarts.shutdown();
    try {
      assertTrue(restarts.awaitTermination(1, TimeUnit.MINUTES));
      for (ExploredNode node : nodes.values()) {
        node.stop();
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
