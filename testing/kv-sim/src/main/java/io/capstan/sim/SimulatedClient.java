package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.Stamps;
import io.capstan.runtime.Stamper;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.session.UnsettledFloors;
import io.capstan.sim.ClientWrite.Fate;
import io.capstan.sim.SimulatedCall.Answer;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.BinaryOperator;

/**
 * A client with one session that executes operations sequentially and reports them to the judge.
 */
final class SimulatedClient {
  private static final BinaryOperator<Stamp> LATER =
      BinaryOperator.maxBy(Comparator.naturalOrder());

  /** The average number of requests between placement refreshes. */
  private static final int REFRESH_EVERY = 8;

  /** More than any clock is off, except during an excursion. */
  private static final long AHEAD_MILLIS_MAX = 600_000;

  private final String id;
  private final SimulatedCluster cluster;
  private final SplittableRandom random;

  private final Stamps stamps;
  private final long clockErrorMillis;
  private final Queue<Step> waiting = new ArrayDeque<>();
  private final Map<Integer, Stamp> seen = new HashMap<>();
  private final Map<String, Long> avoided = new HashMap<>();
  private HeldToken token = new HeldToken(Optional.empty());
  private ClusterState placed;
  private final CrdtClient crdts;
  private String region = "";
  private long excursionMillis;
  private int calls;

  /** Whether the client has stamped a write during an excursion, and no node has rejected one. */
  private boolean awaitsRejection;

  private int values;

  SimulatedClient(String id, SimulatedCluster cluster, SplittableRandom random) {
    this.id = id;
    this.cluster = cluster;
    this.random = random;
    this.placed = cluster.metadata().state();
    this.clockErrorMillis = random.nextInt(-2_000, 2_000);
    this.stamps =
        new Stamps(new Stamper(random.split()), () -> Instant.ofEpochMilli(clockMillis()));
    this.crdts =
        new CrdtClient(
            this, cluster, random, id.equals("c0") && cluster.plan().hasRelease2Client());
  }

  long clockMillis() {
    return cluster.wallMillis() + clockErrorMillis + excursionMillis;
  }

  void setClock(long errorMillis) {
    excursionMillis = errorMillis;
  }

  /** Returns the client's region, which changes only between operations, or the empty string. */
  String region() {
    return region;
  }

  HeldToken token() {
    return token;
  }

  /** Issues a stamp in another session, whose token is an hour ahead. No node would accept it. */
  void useFutureCookie() {
    Stamp future =
        new Stamp(
            HybridTime.ofMillis(cluster.wallMillis() + Duration.ofHours(1).toMillis()), 0, 0, 0);
    HeldToken cookie = new HeldToken(Optional.of(placed.newSession().withTime(future)));
    stamps.rejected(cluster.clientBugs().stamp(id, stamp(stamps.next(cookie))));
    awaitsRejection |= excursionMillis > 0;
  }

  /**
   * Returns the stamp of the next write. Once a node has rejected a stamp from the future, the next
   * one must follow the clock again.
   */
  Stamp nextStamp() {
    Stamp stamp = cluster.clientBugs().stamp(id, stamp(stamps.next(token)));
    if (!awaitsRejection
        && excursionMillis <= 0
        && stamp.time().millis() - cluster.wallMillis() > AHEAD_MILLIS_MAX) {
      cluster.judge().violated(id + " still stamps its writes in the future: " + stamp);
    }
    awaitsRejection |= excursionMillis > 0;
    return stamp;
  }

  boolean isIdle() {
    return calls == 0 && waiting.isEmpty();
  }

  /** Queues a step, which runs after all earlier steps have completed. */
  void take(Step step) {
    waiting.add(step);
    next();
  }

  /**
   * Continues with a token in which other keys have evicted everything that the session has seen.
   */
  void handOver() {
    int keyspace = cluster.formation().keyspace().getIncarnation();
    token.merge(
        placed
            .newSession()
            .withUnsettled(Map.of(keyspace, new UnsettledFloors(Map.of(), token.latestStamp()))));
    resumeFromExport();
  }

  private void resumeFromExport() {
    token = new HeldToken(Optional.of(SessionToken.parse(token.current().toBytes())));
  }

  private void next() {
    while (calls == 0 && !waiting.isEmpty()) {
      Step step = waiting.remove();
      if (step instanceof Step.Write write) {
        write(write);
      } else if (step instanceof Step.Read read) {
        read(read);
      } else if (step instanceof Step.Crdt crdt) {
        crdts.run(crdt);
      } else if (step instanceof Step.Travel travel) {
        region = travel.region();
        resumeFromExport();
      } else {
        throw new AssertionError(step);
      }
    }
  }

  /** Sends a request. The next step begins once no request is in flight. */
  void call(int key, OperationHeader.Builder header, Operation operation, SimulatedCall.End end) {
    calls++;
    Optional<Stamp> stamp =
        Optional.of(header.getStamp())
            .filter(bytes -> !bytes.isEmpty())
            .map(SimulatedClient::stamp);
    new SimulatedCall(
            region.isEmpty() ? id : Regions.clientsIn(region),
            avoided,
            cluster,
            random,
            placed.holdersOfSlice(cluster.formation().slice(key)).all(),
            header.setRegion(region).build(),
            operation,
            () -> stamp.ifPresent(this::rejected),
            (answer, mayHaveHappened) -> {
              if (answer != null) {
                token.merge(answer.response().header());
                stamp.ifPresent(stamps::accepted);
              }
              end.with(answer, mayHaveHappened);
              if (answer == null || random.nextInt(REFRESH_EVERY) == 0) {
                placed = cluster.metadata().state();
              }
              calls--;
              next();
            })
        .attempt();
  }

  private void rejected(Stamp stamp) {
    stamps.rejected(stamp);
    awaitsRejection &= stamp.time().millis() - cluster.wallMillis() < AHEAD_MILLIS_MAX;
  }

  /** Returns a unique value. Two in three are padded, so that replicas use their stamp table. */
  private ByteString nextValue() {
    String padding = " ".repeat(values % 3 == 0 ? 0 : StampTable.VALUE_BYTES_MIN);
    return ByteString.copyFromUtf8(id + "-" + values++ + padding);
  }

  private void write(Step.Write step) {
    Stamp stamp = nextStamp();
    ByteString stampBytes = ByteString.copyFrom(stamp.toBytes());
    Optional<ByteString> value = step.deletes() ? Optional.empty() : Optional.of(nextValue());
    ClientWrite write =
        cluster.judge().begun(new ClientWrite(step.key(), stamp, value, step.ttlMillis()));
    call(
        step.key(),
        header(step.quorum()).setStamp(stampBytes),
        operation(step, value),
        (answer, mayHaveHappened) -> {
          if (answer == null) {
            Fate fate = mayHaveHappened ? Fate.UNKNOWN : Fate.REFUSED;
            cluster.judge().ended(write, fate, List.of());
            return;
          }
          OutcomeHeader header = answer.response().header();
          saw(step.key(), step.quorum(), stamp, header);
          cluster.judge().ended(write, Fate.STORED, header.getReceipt().getReplicasList());
        });
  }

  private Operation operation(Step.Write step, Optional<ByteString> value) {
    ByteString key = cluster.formation().key(step.key());
    return value
        .map(bytes ->
            Operation.newBuilder()
                .setPut(
                    Put.newBuilder().setKey(key).setValue(bytes).setTtlMillis(step.ttlMillis())))
        .orElseGet(() -> Operation.newBuilder().setDelete(Delete.newBuilder().setKey(key)))
        .build();
  }

  private void read(Step.Read step) {
    ByteString key = cluster.formation().key(step.key());
    Stamp last = seen.get(step.key());
    Judge.Floor floor = cluster.judge().floor(step, region, last, last != null && isEvicted(last));
    OperationHeader.Builder header = header(step.quorum()).setLevel(step.level());
    if (step.level() == Level.LEVEL_SESSION) {
      int incarnation = cluster.formation().keyspace().getIncarnation();
      header.setSession(token.floorOfKey(incarnation, key));
    }
    call(
        step.key(),
        header,
        Operation.newBuilder().setGet(Get.newBuilder().setKey(key)).build(),
        (answer, mayHaveHappened) -> {
          if (answer != null) {
            answered(step, floor, answer);
          }
        });
  }

  private boolean isEvicted(Stamp stamp) {
    return token.current().evicted().filter(evicted -> stamp.compareTo(evicted) <= 0).isPresent();
  }

  private void answered(Step.Read step, Judge.Floor floor, Answer answer) {
    GetResult result = answer.response().outcome().getGet();
    OutcomeHeader header = answer.response().header();
    // The session also observes the version of a deleted or expired row.
    ByteString row = result.getFound() ? result.getVersion() : header.getReceipt().getVersion();
    Stamp version = row.isEmpty() ? null : stamp(row);
    Optional<ByteString> value =
        result.getFound() ? Optional.of(result.getValue()) : Optional.empty();
    cluster.judge().read(id, step, floor, answer.clock(), version, value);
    if (version != null) {
      saw(step.key(), step.quorum(), version, header);
    }
  }

  /**
   * Records that the session has seen a row, and that the row is settled if the response says so.
   */
  private void saw(int key, Quorum quorum, Stamp stamp, OutcomeHeader header) {
    seen.merge(key, stamp, LATER);
    if (!header.getSession().isEmpty()
        && header.hasUnsettled()
        && header.getUnsettled().isEmpty()) {
      cluster.judge().settled(key, Regions.scope(quorum, region), stamp);
    }
  }

  static Stamp stamp(ByteString version) {
    return (Stamp) Version.parse(version.toByteArray());
  }

  @Override
  public String toString() {
    return id;
  }

  private OperationHeader.Builder header(Quorum quorum) {
    return header(cluster.formation().keyspace(), quorum);
  }

  static OperationHeader.Builder header(Keyspace keyspace, Quorum quorum) {
    return OperationHeader.newBuilder()
        .setKeyspace(keyspace.getName())
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setQuorum(quorum)
        .setWantReceipt(true);
  }
}
