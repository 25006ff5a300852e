package io.capstan.client.fake;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import io.capstan.v1.Conflict;
import io.capstan.v1.Error;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.Level;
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
import org.jspecify.annotations.Nullable;

/**
 * One node: serves honestly from the cluster's rows, except for what its script says of the next
 * operations (sessions are opened honestly all the same).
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
  private volatile Behaviour usual = Behaviour.honest();

  FakeNode(String id, FakeCluster cluster) {
    this.id = id;
    this.cluster = cluster;
    this.admin = new FakeAdmin(id, cluster);
  }

  public String id() {
    return id;
  }

  /** What it does with the next operations, one each. */
  public FakeNode next(Behaviour... behaviours) {
    script.addAll(List.of(behaviours));
    return this;
  }

  /** Makes the node script and count the opening of sessions like other operations. */
  public FakeNode scriptSessions() {
    scriptsSessions = true;
    return this;
  }

  /** What it does when the script is at its end. */
  public FakeNode always(Behaviour behaviour) {
    usual = behaviour;
    return this;
  }

  /** The next operation that it received, other than the opening of a session. */
  public RequestFrame.Item received() throws InterruptedException {
    RequestFrame.Item item = received.poll(60, TimeUnit.SECONDS);
    if (item == null) {
      throw new AssertionError(id + " received nothing more within 10 s");
    }
    return item;
  }

  /** How many operations it received, other than the opening of sessions. */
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

  /** What it tells from now on whoever asks for the latest stamp of a row, and nothing else. */
  public void latestStampIs(Stamp stamp) {
    latestStamp = stamp;
  }

  /** How often it was asked to describe the cluster. */
  public int clusterCalls() {
    return admin.clusterCalls();
  }

  /** What it does with the next changes of keyspaces, one each. */
  public FakeNode nextChange(Change... changes) {
    List.of(changes).forEach(admin::next);
    return this;
  }

  /** How many changes of keyspaces it was asked for. */
  public int changeCalls() {
    return admin.changeCalls();
  }

  /** What it does from now on when it is asked for a digest. */
  public void digests(DigestScript script) {
    admin.digests(script);
  }

  /** Whether, within 10 s, no digest waits for its mark here any more. */
  public boolean awaitNoDigestArmed() throws InterruptedException {
    return admin.awaitNoDigestArmed();
  }

  /** How stale the gets were that it has compared. */
  public void staleness(ReadStaleness... counted) {
    admin.staleness(List.of(counted));
  }

  /** Makes the node report a size and accept compactions, which release 2 does not. */
  public void space(KeyspaceSpace size) {
    admin.space(size);
  }

  /** What its journal of conflicts has, in order. */
  public void conflicts(Conflict... all) {
    admin.conflicts(List.of(all));
  }

  /** It fails so when it is next asked for the latest state of the cluster. */
  public void failsNextLatest(Failure failure) {
    admin.failNextLatest(failure);
  }

  /** It does not describe the cluster. */
  public void doesNotDescribe() {
    admin.describe(false);
  }

  /** It describes the cluster again. */
  public void describesAgain() {
    admin.describe(true);
  }

  /** Its descriptions of the cluster take so long to arrive. */
  public void describesAfter(Duration delay) {
    admin.describeAfter(delay);
  }

  /** Its descriptions of the cluster have another epoch than its answers. */
  public void describedEpochIs(long newEpoch) {
    describedEpoch = newEpoch;
  }

  long describedEpoch() {
    return describedEpoch == 0 ? cluster.epoch() : describedEpoch;
  }

  /** Answers what it held back. */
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
      (behaviour == null ? usual : behaviour).handle(item, this);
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

    /** What makes attempts one write: the id, or the stamp. */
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
