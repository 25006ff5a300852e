package io.capstan.jepsen.store.capstan;

import com.google.protobuf.ByteString;
import io.capstan.jepsen.history.Event;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Stamper;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.coordinator.EventualOperations;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.GuardedStamps;
import io.capstan.server.coordinator.eventual.StalenessChecks;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.Placements;
import io.capstan.server.node.Substitutes;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulation of three server coordinators with in-memory replicas and a seeded message order.
 * Clients write and read one linearizable register. Not thread-safe.
 */
final class ThreeRegisterNodes implements AutoCloseable {
  private static final String KEYSPACE = "registers";
  private static final String KEY = "k";
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final int CLIENTS = 5;
  private static final int REQUESTS = 8;

  /** The wall clock offset between consecutive nodes. */
  private static final long SKEW_MILLIS = 1_500;

  private static final Instant START = Instant.ofEpochMilli(1_000_000_000_000L);

  private static final ClusterState CLUSTER = new ClusterState(formed());

  private final RandomGenerator random;
  private final Map<String, MemoryReplica> replicas = new HashMap<>();
  private final List<Runnable> closeActions = new ArrayList<>();
  private final List<EventualOperations> coordinators = new ArrayList<>();
  private final List<Runnable> messages = new ArrayList<>();
  private final List<Event> events = new ArrayList<>();

  /**
   * @param timers required by the coordinators, but without effect on the simulation
   */
  ThreeRegisterNodes(long seed, Substitutes mode, ScheduledExecutorService timers) {
    random = Randoms.seeded(seed);
    NODES.forEach(node -> replicas.put(node, new MemoryReplica()));
    for (int i = 0; i < NODES.size(); i++) {
      coordinators.add(coordinator(NODES.get(i), i * SKEW_MILLIS, mode, timers));
    }
  }

  private static ClusterMetadata formed() {
    Bootstrap.Builder bootstrap =
        Bootstrap.newBuilder().setClusterId("demo").setStrongShards(1).setReplication(3);
    for (String node : NODES) {
      bootstrap.addNodes(
          Node.newBuilder().setId(node).setIncarnation(node).setZone(node).setWeight(100));
    }
    var create =
        CreateKeyspaceRequest.newBuilder()
            .setName(KEYSPACE)
            .setMode(Mode.MODE_EVENTUAL)
            .setLinearizableRegister(true);
    ClusterMetadata state = ClusterMetadata.getDefaultInstance();
    for (MetadataCommand command :
        List.of(
            MetadataCommand.newBuilder().setBootstrap(bootstrap).build(),
            MetadataCommand.newBuilder().setCreateKeyspace(create).build())) {
      state = MetadataTransition.apply(state, command).getMetadata();
    }
    return state;
  }

  private EventualOperations coordinator(
      String self, long aheadMillis, Substitutes mode, ScheduledExecutorService timers) {
    QuorumOperations quorum =
        new QuorumOperations(
            node -> Optional.ofNullable(replicas.get(node)),
            (node, key, row) -> {},
            () -> 0,
            timers,
            Duration.ofHours(1),
            new RoundTrips(),
            incarnation -> false);
    closeActions.add(quorum::close);
    InstantSource clock = () -> START.plusMillis(aheadMillis);
    PeerClocks clocks =
        new PeerClocks(
            List::of, node -> CompletableFuture.completedFuture(0L), clock, () -> 0, timers);
    closeActions.add(clocks::close);
    ClockSkew skew = new ClockSkew(clocks, Duration.ofSeconds(5), Duration.ofSeconds(30));
    MembershipView view = new MembershipView();
    view.advance(CLUSTER.metadata());
    Placements placements = new Placements(view, Runnable::run);
    return new EventualOperations(
        self,
        placements,
        mode.sliceQuorums(quorum),
        skew,
        mode.writeStamps(new GuardedStamps(skew, new Stamper(random)), clock),
        new StalenessChecks(placements, quorum, skew, () -> 0, Runnable::run, 0),
        new RoundTrips(),
        () -> 0,
        Runnable::run,
        timers,
        32 << 20);
  }

  /** A replica whose requests and responses are queued until the simulation delivers them. */
  private final class MemoryReplica implements Replica {
    private final Map<ReplicaKey, Row> rows = new HashMap<>();

    @Override
    public boolean isReachable() {
      return true;
    }

    @Override
    public CompletionStage<Stored> store(ReplicaKey key, Row row) {
      return sent(() -> {
        Row before = rows.get(key);
        LastWriteWins.Merged merged = LastWriteWins.merge(before, row);
        rows.put(key, merged.row());
        return new Stored(merged.fate(), before != null);
      });
    }

    @Override
    public CompletionStage<Optional<Row>> read(ReplicaKey key) {
      return sent(() -> Optional.ofNullable(rows.get(key)));
    }

    private <T> CompletionStage<T> sent(Supplier<T> work) {
      CompletableFuture<T> answer = new CompletableFuture<>();
      messages.add(() -> {
        T done = work.get();
        messages.add(() -> answer.complete(done));
      });
      return answer;
    }

    @Override
    public CompletionStage<RowPage> page(PageRequest request) {
      throw new AssertionError("unexpected scan");
    }

    @Override
    public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
      throw new AssertionError("unexpected digest request");
    }
  }

  /** Runs until all messages are delivered, and returns the clients' history. */
  List<Event> run() {
    for (int client = 0; client < CLIENTS; client++) {
      next(client, REQUESTS);
    }
    while (!messages.isEmpty()) {
      // Picks the newest message half of the time, so that some are overtaken by entire requests.
      int newest = messages.size() - 1;
      messages.remove(random.nextBoolean() ? newest : random.nextInt(newest + 1)).run();
    }
    return events;
  }

  private void next(int client, int left) {
    if (left == 0) {
      return;
    }
    boolean writes = random.nextInt(3) == 0;
    String written = writes ? client + "-" + left : null;
    String verb = writes ? "write" : "read";
    Event asked = new Event(Event.Type.INVOKE, client, events.size(), "", "", verb, KEY, written);
    events.add(asked);
    int node = random.nextInt(NODES.size());
    var unused =
        coordinators
            .get(node)
            .execute(CLUSTER, CLUSTER.keyspace(KEYSPACE, 0), request(written))
            .thenAccept(response -> {
              String result = writes ? written : value(response);
              events.add(asked.end(Event.Type.OK, events.size(), result));
              messages.add(() -> next(client, left - 1));
            });
  }

  private static OperationRequest request(@Nullable String written) {
    ByteString key = ByteString.copyFromUtf8(KEY);
    Operation.Builder operation = Operation.newBuilder();
    if (written == null) {
      operation.setGet(Get.newBuilder().setKey(key));
    } else {
      operation.setPut(Put.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(written)));
    }
    OperationHeader header =
        OperationHeader.newBuilder().setKeyspace(KEYSPACE).setLevel(Level.LEVEL_STRONG).build();
    return new OperationRequest(
        RequestContext.getDefaultInstance(), header, operation.build(), "", Long.MAX_VALUE);
  }

  private static @Nullable String value(OperationResponse response) {
    GetResult row = response.outcome().getGet();
    return row.getFound() ? row.getValue().toStringUtf8() : null;
  }

  @Override
  public void close() {
    closeActions.forEach(Runnable::run);
  }
}
