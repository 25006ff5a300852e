package io.capstan.jepsen.store.etcd;

import com.google.protobuf.ByteString;
import io.capstan.jepsen.store.Coordinator;
import io.capstan.ring.KeyRanges;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.etcd.jetcd.api.lock.LockGrpc;
import io.etcd.jetcd.api.lock.LockRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;

/** A {@link Coordinator} on one node's etcd API. {@code limit} is the timeout of each call. */
record EtcdCoordinator(EtcdNodes nodes, String node, Duration limit) implements Coordinator {
  @Override
  public Optional<Row> get(String key) {
    return first(RangeRequest.newBuilder().setKey(bytes(key))).map(EtcdCoordinator::row);
  }

  private Optional<KeyValue> first(RangeRequest.Builder range) {
    return call(channel -> KVGrpc.newBlockingStub(channel).range(range.build()))
        .getKvsList()
        .stream()
        .findFirst();
  }

  @Override
  public void put(String key, String value, long lease) {
    PutRequest put =
        PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).setLease(lease).build();
    var unused = call(channel -> KVGrpc.newBlockingStub(channel).put(put));
  }

  @Override
  public long grant(long id, Duration time) {
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder().setID(id).setTTL(time.toSeconds()).build();
    return call(channel -> LeaseGrpc.newBlockingStub(channel).leaseGrant(grant)).getID();
  }

  /** Renews the lease by using the keep-alive stream for a single request and response. */
  @Override
  public boolean renew(long lease) {
    LeaseKeepAliveRequest renewal = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    return call(channel ->
            ClientCalls.blockingUnaryCall(
                channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT), renewal))
            .getTTL()
        > 0;
  }

  @Override
  public void revoke(long lease) {
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
    boolean unused =
        call(channel -> {
          try {
            return LeaseGrpc.newBlockingStub(channel).leaseRevoke(revoke).hasHeader();
          } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
              throw e;
            }
            return false;
          }
        });
  }

  /**
   * Acquires the lock. The fencing token is the create revision of the lock's key, as etcd's
   * documentation recommends.
   */
  @Override
  public long lock(String name, long lease) {
    LockRequest lock = LockRequest.newBuilder().setName(bytes(name)).setLease(lease).build();
    ByteString key = call(channel -> LockGrpc.newBlockingStub(channel).lock(lock)).getKey();
    return first(RangeRequest.newBuilder().setKey(key))
        .orElseThrow(() ->
            EtcdException.of(Status.NOT_FOUND.withDescription("the lock's lease has expired")))
        .getCreateRevision();
  }

  @Override
  public OptionalLong holder(String name) {
    ByteString prefix = bytes(name + "/");
    return first(
            RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(KeyRanges.prefixEnd(prefix))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND)
                .setLimit(1))
        .stream()
        .mapToLong(KeyValue::getCreateRevision)
        .findFirst();
  }

  @Override
  public Watching watch(String prefix, long fromRevision, Consumer<List<Row>> listener) {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request
        .getCreateRequestBuilder()
        .setKey(bytes(prefix))
        .setRangeEnd(KeyRanges.prefixEnd(bytes(prefix)))
        .setStartRevision(fromRevision);
    Watcher watcher = new Watcher(listener);
    Channel channel = nodes.connected(node);
    watcher.context.run(() -> WatchGrpc.newStub(channel).watch(watcher).onNext(request.build()));
    return watcher;
  }

  private static final class Watcher implements StreamObserver<WatchResponse>, Watching {
    private final Context.CancellableContext context = Context.current().withCancellation();
    private final Consumer<List<Row>> listener;
    private volatile boolean failed;

    Watcher(Consumer<List<Row>> listener) {
      this.listener = listener;
    }

    @Override
    public void onNext(WatchResponse response) {
      listener.accept(response.getEventsList().stream().map(event -> row(event.getKv())).toList());
      if (response.getCanceled()) {
        failed = true;
      }
    }

    @Override
    public void onError(Throwable failure) {
      failed = true;
    }

    @Override
    public void onCompleted() {
      failed = true;
    }

    @Override
    public boolean hasFailed() {
      return failed;
    }

    @Override
    public void cancel() {
      context.close();
    }
  }

  private <T> T call(Function<Channel, T> call) {
    return nodes.call(node, limit, call);
  }

  static Row row(KeyValue row) {
    return new Row(
        row.getKey().toStringUtf8(), row.getValue().toStringUtf8(), row.getModRevision());
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
