package io.capstan.client.fake;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Timers;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.AlterKeyspaceResponse;
import io.capstan.v1.CompactRequest;
import io.capstan.v1.Compaction;
import io.capstan.v1.Conflict;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceResponse;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.DropKeyspaceResponse;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.ListSnapshotsRequest;
import io.capstan.v1.MarkRequest;
import io.capstan.v1.MarkResponse;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.ReadStaleness;
import io.capstan.v1.ReleaseSnapshotRequest;
import io.capstan.v1.ShardDigest;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The Admin service of a fake node, which behaves normally unless a fault is scripted. */
final class FakeAdmin extends AdminGrpc.AdminImplBase {
  private final String id;
  private final FakeCluster cluster;
  private final Queue<Change> script = new ConcurrentLinkedQueue<>();
  private final Queue<Failure> latestFailures = new ConcurrentLinkedQueue<>();
  private final Queue<StreamObserver<DigestResponse>> digests = new ConcurrentLinkedQueue<>();
  private final AtomicInteger clusterCalls = new AtomicInteger();
  private final AtomicInteger changeCalls = new AtomicInteger();
  private volatile @Nullable KeyspaceSpace space;
  private volatile @Nullable Function<MeasureUsageRequest, MeasureUsageResponse> usage;
  private volatile DigestScript digestScript = DigestScript.HONEST;
  private volatile List<Conflict> conflicts = List.of();
  private volatile List<ReadStaleness> staleness = List.of();
  private volatile boolean describesNothing;
  private volatile Duration describedAfter = Duration.ZERO;
  volatile @Nullable List<HeldSnapshot> snapshots;
  volatile @Nullable FakeSettings settings;
  volatile GetNodeStatusResponse moreStatus = GetNodeStatusResponse.getDefaultInstance();
  volatile Duration statusDelay = Duration.ZERO;
  volatile String shardPolicy = "";
  volatile GetNodeStatusResponse extraStatus = GetNodeStatusResponse.getDefaultInstance();
  volatile boolean deniesAdministration;

  FakeAdmin(String id, FakeCluster cluster) {
    this.id = id;
    this.cluster = cluster;
  }

  void space(KeyspaceSpace size) {
    space = size;
  }

  void usage(Function<MeasureUsageRequest, MeasureUsageResponse> pages) {
    usage = pages;
  }

  void staleness(List<ReadStaleness> counted) {
    staleness = counted;
  }

  void failNextLatest(Failure failure) {
    latestFailures.add(failure);
  }

  void next(Change change) {
    script.add(change);
  }

  void digests(DigestScript newScript) {
    digestScript = newScript;
  }

  synchronized boolean awaitNoDigestArmed() throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!digests.isEmpty()) {
      long left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
      if (left <= 0) {
        return false;
      }
      wait(left);
    }
    return true;
  }

  /** Sets the entries of the conflict journal, which must be ordered by position. */
  void conflicts(List<Conflict> all) {
    conflicts = all;
  }

  private synchronized void disarm(StreamObserver<DigestResponse> armed) {
    digests.remove(armed);
    notifyAll();
  }

  void describe(boolean cluster) {
    describesNothing = !cluster;
  }

  /** Ignores GetCluster calls whose deadline is shorter than the delay. */
  void describeAfter(Duration delay) {
    describedAfter = delay;
  }

  int clusterCalls() {
    return clusterCalls.get();
  }

  int changeCalls() {
    return changeCalls.get();
  }

  /** Sends the hashes that an armed digest waits for. */
  void marked() {
    for (StreamObserver<DigestResponse> armed = digests.poll();
        armed != null;
        armed = digests.poll()) {
      for (int shard = 0;
          shard < cluster.shards() && digestScript == DigestScript.HONEST;
          shard++) {
        armed.onNext(
            DigestResponse.newBuilder()
                .setDigest(ShardDigest.newBuilder().setShard(shard).setRows(5))
                .build());
      }
      armed.onCompleted();
    }
  }

  /** Reports the end of the merge feed, but fails every poll, like a node that has since died. */
  @Override
  public void readMerges(ReadMergesRequest request, StreamObserver<ReadMergesResponse> answer) {
    if (request.hasFrom()) {
      answer.onError(Status.UNAVAILABLE.asRuntimeException());
    } else {
      answer.onNext(ReadMergesResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }

  @Override
  public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> response) {
    clusterCalls.incrementAndGet();
    @Nullable Failure failure = request.getLatest() ? latestFailures.poll() : null;
    if (failure != null) {
      response.onError(GrpcErrors.toStatus(CapstanException.of(failure, "as scripted").error()));
    } else if (describesNothing) {
      response.onError(Status.UNAVAILABLE.withDescription("as scripted").asRuntimeException());
    } else if (deadlineAllows(describedAfter)) {
      answer(() -> cluster.describedBy(id), response);
    }
  }

  private static boolean deadlineAllows(Duration delay) {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null || deadline.timeRemaining(TimeUnit.NANOSECONDS) > delay.toNanos();
  }

  @Override
  public void getNodeStatus(
      GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> response) {
    if (deniesAdministration && request.getSettings()) {
      deny(response);
      return;
    }
    var status =
        extraStatus.toBuilder()
            .setNodeId(id)
            .setReady(true)
            .addAllStaleness(staleness)
            .setShardPolicyStatus(shardPolicy)
            .mergeFrom(moreStatus);
    FakeSettings live = settings;
    if (live != null && request.getSettings()) {
      status.addAllSettings(live.list());
    }
    KeyspaceSpace size = space;
    if (size != null) {
      status.getSpaceBuilder().addKeyspaces(size);
      status.setCompaction(compaction(size).setBytesAfter(size.getLiveBytes()));
    }
    if (statusDelay.isZero()) {
      answer(status::build, response);
    } else {
      Timers.pooled().schedule(statusDelay, () -> answer(status::build, response));
    }
  }

  private static <T> void deny(StreamObserver<T> response) {
    response.onError(
        GrpcErrors.toStatus(
            CapstanException.of(Failure.PERMISSION_DENIED, "the user is not an administrator")
                .error()));
  }

  @Override
  public void compact(CompactRequest request, StreamObserver<Compaction> response) {
    KeyspaceSpace size = space;
    if (size == null) {
      super.compact(request, response);
    } else {
      answer(() -> compaction(size).setRunning(true).build(), response);
    }
  }

  @Override
  public void overrideSetting(
      OverrideSettingRequest request, StreamObserver<OverrideSettingResponse> response) {
    FakeSettings live = settings;
    if (live == null) {
      super.overrideSetting(request, response);
    } else {
      answer(() -> live.override(request), response);
    }
  }

  @Override
  public void measureUsage(
      MeasureUsageRequest request, StreamObserver<MeasureUsageResponse> response) {
    Function<MeasureUsageRequest, MeasureUsageResponse> pages = usage;
    if (pages == null) {
      super.measureUsage(request, response);
    } else {
      answer(() -> pages.apply(request), response);
    }
  }

  @Override
  public void listSnapshots(ListSnapshotsRequest request, StreamObserver<HeldSnapshots> response) {
    List<HeldSnapshot> held = snapshots;
    if (deniesAdministration) {
      deny(response);
    } else if (held == null) {
      super.listSnapshots(request, response);
    } else {
      answer(() -> HeldSnapshots.newBuilder().addAllSnapshots(held).build(), response);
    }
  }

  @Override
  public void releaseSnapshot(
      ReleaseSnapshotRequest request, StreamObserver<HeldSnapshots> response) {
    List<HeldSnapshot> held = snapshots;
    if (held == null) {
      super.releaseSnapshot(request, response);
    } else {
      snapshots = held.stream().filter(each -> each.getId() != request.getId()).toList();
      var released = held.stream().filter(each -> each.getId() == request.getId()).toList();
      answer(() -> HeldSnapshots.newBuilder().addAllSnapshots(released).build(), response);
    }
  }

  private static Compaction.Builder compaction(KeyspaceSpace size) {
    return Compaction.newBuilder()
        .setId(1)
        .setBytesBefore(size.getLiveBytes() + size.getReclaimableBytes());
  }

  @Override
  public void createKeyspace(
      CreateKeyspaceRequest request, StreamObserver<CreateKeyspaceResponse> response) {
    change(
        () -> cluster.keyspaces().create(request),
        made -> CreateKeyspaceResponse.newBuilder().setKeyspace(made).build(),
        response);
  }

  @Override
  public void alterKeyspace(
      AlterKeyspaceRequest request, StreamObserver<AlterKeyspaceResponse> response) {
    change(
        () -> cluster.keyspaces().alter(request),
        changed -> AlterKeyspaceResponse.newBuilder().setKeyspace(changed).build(),
        response);
  }

  @Override
  public void dropKeyspace(
      DropKeyspaceRequest request, StreamObserver<DropKeyspaceResponse> response) {
    change(
        () -> cluster.keyspaces().drop(request.getName()),
        dropped -> DropKeyspaceResponse.getDefaultInstance(),
        response);
  }

  /**
   * Lists conflicts, with faults in two keyspaces. The journal of "unread" is corrupt on n2. The
   * keyspace "none" has no journal, and n1 is unavailable for it.
   */
  @Override
  public void listConflicts(
      ListConflictsRequest request, StreamObserver<ListConflictsResponse> response) {
    answer(() -> page(request), response);
  }

  private ListConflictsResponse page(ListConflictsRequest request) {
    if (request.getKeyspace().equals("unread") && id.equals("n2")) {
      throw GrpcErrors.toStatus(CapstanException.of(Failure.CORRUPT_ROW, "as scripted").error());
    }
    if (request.getKeyspace().equals("none")) {
      Failure failure = id.equals("n1") ? Failure.UNAVAILABLE : Failure.OPERATION_UNSUPPORTED;
      throw GrpcErrors.toStatus(CapstanException.of(failure, "as scripted").error());
    }
    List<Conflict> wanted =
        conflicts.stream()
            .filter(each -> each.getKey().startsWith(request.getPrefix()))
            .filter(each -> request.getKey().isEmpty() || each.getKey().equals(request.getKey()))
            .filter(each ->
                ByteString.unsignedLexicographicalComparator()
                        .compare(each.getPosition(), request.getStart())
                    >= 0)
            .toList();
    var page = ListConflictsResponse.newBuilder();
    wanted.stream().limit(request.getLimit()).forEach(page::addConflicts);
    if (wanted.size() > request.getLimit()) {
      page.setNext(wanted.get(request.getLimit()).getPosition());
    }
    return page.build();
  }

  @Override
  public void digest(DigestRequest request, StreamObserver<DigestResponse> response) {
    ((ServerCallStreamObserver<DigestResponse>) response)
        .setOnCancelHandler(() -> disarm(response));
    switch (digestScript) {
      case HONEST, WITHHELD -> {
        digests.add(response);
        response.onNext(DigestResponse.newBuilder().setArmed(true).build());
      }
      case REFUSED -> {
        response.onNext(DigestResponse.newBuilder().setArmed(true).build());
        response.onError(
            GrpcErrors.toStatus(CapstanException.of(Failure.OVERLOADED, "as scripted").error()));
      }
      case SILENT -> {}
    }
  }

  @Override
  public void mark(MarkRequest request, StreamObserver<MarkResponse> response) {
    answer(() -> MarkResponse.newBuilder().addAllShards(cluster.mark(id)).build(), response);
  }

  private <T> void change(
      Supplier<Keyspace> change, Function<Keyspace, T> answer, StreamObserver<T> response) {
    changeCalls.incrementAndGet();
    Change scripted = script.poll();
    answer(
        () -> answer.apply(scripted == null ? change.get() : scripted.carryOut(change)), response);
  }

  private static <T> void answer(Supplier<T> answer, StreamObserver<T> response) {
    try {
      T made = answer.get();
      response.onNext(made);
      response.onCompleted();
    } catch (RuntimeException failure) {
      response.onError(failure);
    }
  }
}
