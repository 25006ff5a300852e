package io.capstan.client.fake;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import io.capstan.v1.Conflict;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.Error;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.Level;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.ReadStaleness;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import io.capstan.v1.ResponseFrame;
import io.capstan.version.Stamp;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fake node that serves the cluster's rows, unless a {@link Behaviour} is scripted. By default,
 * the opening of sessions bypasses the script.
 */
public final class FakeNode {
  private final String id;
  private final FakeCluster cluster;
  private final Queue<Behaviour> script = new ConcurrentLinkedQueue<>();
  private final BlockingQueue<RequestFrame.Item> received = new LinkedBlockingQueue<>();
  private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
  private final AtomicInteger receivedCount = new AtomicInteger();
  private final FakeAdmin admin;
  private final AtomicInteger largestFrame = new AtomicInteger();
  private volatile long lastFrameNumber;
  private volatile long describedEpoch;
  private volatile @Nullable Stamp latestStamp;
  private volatile boolean scriptsSessions;
  private volatile Behaviour fallback = Behaviour.honest();

  FakeNode(String id, FakeCluster cluster) {
    this.id = id;
    this.cluster = cluster;
    this.admin = new FakeAdmin(id, cluster);
  }

  public String id() {
    return id;
  }

  /** Scripts the next operations, with one behavior for each. */
  public FakeNode next(Behaviour... behaviours) {
    script.addAll(List.of(behaviours));
    return this;
  }

  /** Makes the node script and count the opening of sessions like other operations. */
  public FakeNode scriptSessions() {
    scriptsSessions = true;
    return this;
  }

  /** Sets the behavior that applies once the script is exhausted. */
  public FakeNode always(Behaviour behaviour) {
    fallback = behaviour;
    return this;
  }

  /** Blocks for the next received operation, excluding unscripted session openings. */
  public RequestFrame.Item received() throws InterruptedException {
    RequestFrame.Item item = received.poll(60, TimeUnit.SECONDS);
    if (item == null) {
      throw new AssertionError(id + " received nothing more within 60 s");
    }
    return item;
  }

  /** Returns the number of received operations, excluding unscripted session openings. */
  public int receivedCount() {
    return receivedCount.get();
  }

  /** The number that the client gave its latest frame. */
  public long lastFrameNumber() {
    return lastFrameNumber;
  }

  /** The longest request frame so far, in bytes. */
  public int largestFrame() {
    return largestFrame.get();
  }

  /** Sets the stamp that stamp-only reads return. */
  public void latestStampIs(Stamp stamp) {
    latestStamp = stamp;
  }

  /** Returns the number of GetCluster calls received. */
  public int clusterCalls() {
    return admin.clusterCalls();
  }

  /** Scripts the next keyspace changes, with one behavior for each. */
  public FakeNode nextChange(Change... changes) {
    List.of(changes).forEach(admin::next);
    return this;
  }

  /** Returns the number of keyspace changes received. */
  public int changeCalls() {
    return admin.changeCalls();
  }

  /** Sets how the node handles digest requests. */
  public void digests(DigestScript script) {
    admin.digests(script);
  }

  /** Waits up to 60 s until no digest is armed on this node. Returns false on timeout. */
  public boolean awaitNoDigestArmed() throws InterruptedException {
    return admin.awaitNoDigestArmed();
  }

  /** Sets the read staleness samples that the node reports. */
  public void staleness(ReadStaleness... counted) {
    admin.staleness(List.of(counted));
  }

  /** Makes the node report a size and accept compactions, which release 2 does not. */
  public void space(KeyspaceSpace size) {
    admin.space(size);
  }

  /** Makes the node answer MeasureUsage, which it otherwise lacks. */
  public void usage(Function<MeasureUsageRequest, MeasureUsageResponse> pages) {
    admin.usage(pages);
  }

  /** Sets the entries of the node's conflict journal, in order. */
  public void conflicts(Conflict... all) {
    admin.conflicts(List.of(all));
  }

  /** Fails the next request for the latest cluster view. */
  public void failsNextLatest(Failure failure) {
    admin.failNextLatest(failure);
  }

  /** Makes GetCluster calls fail. */
  public void doesNotDescribe() {
    admin.describe(false);
  }

  /** Makes GetCluster calls succeed again. */
  public void describesAgain() {
    admin.describe(true);
  }

  /** Simulates latency: GetCluster calls with a shorter deadline time out. */
  public void describesAfter(Duration delay) {
    admin.describeAfter(delay);
  }

  /** Sets further fields of the node's status. */
  public void addsToStatus(GetNodeStatusResponse more) {
    admin.moreStatus = more;
  }

  public void reportsStatusAfter(Duration delay) {
    admin.statusDelay = delay;
  }

  /** Sets the held snapshots. Until then, the node lacks their methods, as release 4 does. */
  public void holds(HeldSnapshot... snapshots) {
    admin.snapshots = List.of(snapshots);
  }

  /** Sets the configured settings. Until then, the node reports none, as release 4 does. */
  public void hasSettings(EffectiveSetting... settings) {
    admin.settings = new FakeSettings(List.of(settings));
  }

  /** Adds fields to the node's status. */
  public void reports(GetNodeStatusResponse status) {
    admin.extraStatus = status;
  }

  /** Refuses to list settings and snapshots. */
  public void deniesAdministration() {
    admin.deniesAdministration = true;
  }

  public void reportsShardPolicy(String status) {
    admin.shardPolicy = status;
  }

  /** Overrides the epoch in cluster views, but not in response frames. */
  public void describedEpochIs(long newEpoch) {
    describedEpoch = newEpoch;
  }

  long describedEpoch() {
    return describedEpoch == 0 ? cluster.epoch() : describedEpoch;
  }

  /** Serves all held operations. */
  public void answerHeld() {
    for (Runnable answer = held.poll(); answer != null; answer = held.poll()) {
      answer.run();
    }
  }

  KeyValueGrpc.KeyValueImplBase keyValue() {
    return new KeyValueGrpc.KeyValueImplBase() {
      @Override
      public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> responses) {
        return new Link(responses);
      }
    };
  }

  FakeAdmin admin() {
    return admin;
  }

  /** One stream of one client. */
  public final class Link implements StreamObserver<RequestFrame> {
    private final StreamObserver<ResponseFrame> responses;
    private volatile boolean broken;

    Link(StreamObserver<ResponseFrame> responses) {
      this.responses = responses;
    }

    @Override
    public void onNext(RequestFrame frame) {
      lastFrameNumber = frame.getNumber();
      largestFrame.accumulateAndGet(frame.getSerializedSize(), Math::max);
      for (RequestFrame.Item item : frame.getItemsList()) {
        if (frame.getContext().getClusterIncarnation() != cluster.incarnation()) {
          Behaviour.refuse(Failure.WRONG_CLUSTER).handle(item, this);
        } else if (!broken) {
          take(item);
        }
      }
    }

    private void take(RequestFrame.Item item) {
      if (item.getOperation().hasOpenSession() && !scriptsSessions) {
        Behaviour.honest().handle(item, this);
        return;
      }
      Behaviour behaviour = script.poll();
      received.add(item);
      receivedCount.incrementAndGet();
      (behaviour == null ? fallback : behaviour).handle(item, this);
    }

    @Override
    public void onError(Throwable failure) {
      broken = true;
    }

    @Override
    public void onCompleted() {
      broken = true;
    }

    Outcome serve(RequestFrame.Item item) {
      if (wantsLeader(item) && !cluster.leader().equals(id)) {
        return Outcome.newBuilder()
            .setError(
                Error.newBuilder().setCode(Failure.NOT_LEADER.proto()).setTryNode(cluster.leader()))
            .build();
      }
      if (!cluster.keyspaces().has(item.getHeader().getKeyspaceIncarnation())
          && !item.getOperation().hasOpenSession()
          && !item.getOperation().hasFindOutcome()) {
        return Outcome.newBuilder()
            .setError(
                Error.newBuilder()
                    .setCode(Failure.KEYSPACE_UNKNOWN.proto())
                    .setMessage("there is no such keyspace"))
            .build();
      }
      return cluster.store().serve(identity(item.getHeader()), item.getOperation());
    }

    /** Returns the deduplication key of a write: its request id or its stamp. */
    private static RequestId identity(OperationHeader header) {
      return header.getStamp().isEmpty()
          ? header.getRequestId()
          : RequestId.newBuilder().setSession(-1).setSequence(header.getStamp().hashCode()).build();
    }

    private boolean wantsLeader(RequestFrame.Item item) {
      Operation operation = item.getOperation();
      if (cluster.keyspaces().isEventual(item.getHeader().getKeyspaceIncarnation())) {
        return false;
      }
      boolean read =
          operation.hasGet()
              || operation.hasBatchGet()
              || operation.hasScan()
              || operation.hasReverseScan();
      return !read || item.getHeader().getLevel() == Level.LEVEL_STRONG;
    }

    void answer(RequestFrame.Item item, Outcome outcome) {
      OutcomeHeader.Builder header = OutcomeHeader.newBuilder();
      if (!outcome.hasError()) {
        Stamp latest = item.getOperation().getGet().getStampOnly() ? latestStamp : null;
        SessionToken seen = latest == null ? floor() : floor().withTime(latest);
        header.setSession(ByteString.copyFrom(seen.toBytes()));
        header.setReceipt(
            Receipt.newBuilder().setServedBy(id).setLevelAsked(item.getHeader().getLevel()));
      }
      ResponseFrame frame =
          ResponseFrame.newBuilder()
              .setFormat(1)
              .setEpoch(cluster.epoch())
              .addItems(
                  ResponseFrame.Item.newBuilder()
                      .setId(item.getId())
                      .setHeader(header)
                      .setOutcome(outcome))
              .build();
      synchronized (this) {
        responses.onNext(frame);
      }
    }

    private SessionToken floor() {
      return SessionToken.empty(SessionToken.fingerprint(FakeCluster.ID), cluster.incarnation())
          .withStrong(FakeCluster.LINEAGE, cluster.store().index());
    }

    void hold(RequestFrame.Item item) {
      held.add(() -> answer(item, serve(item)));
    }

    void breakOff() {
      broken = true;
      synchronized (this) {
        responses.onError(Status.UNAVAILABLE.withDescription("as scripted").asRuntimeException());
      }
    }
  }
}
