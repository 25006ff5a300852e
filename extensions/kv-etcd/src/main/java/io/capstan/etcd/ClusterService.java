package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.server.node.EtcdProvider.Settings;
import io.capstan.v1.Node;
import io.etcd.jetcd.api.ClusterGrpc;
import io.etcd.jetcd.api.Member;
import io.etcd.jetcd.api.MemberAddRequest;
import io.etcd.jetcd.api.MemberAddResponse;
import io.etcd.jetcd.api.MemberListRequest;
import io.etcd.jetcd.api.MemberListResponse;
import io.etcd.jetcd.api.MemberPromoteRequest;
import io.etcd.jetcd.api.MemberPromoteResponse;
import io.etcd.jetcd.api.MemberRemoveRequest;
import io.etcd.jetcd.api.MemberRemoveResponse;
import io.etcd.jetcd.api.MemberUpdateRequest;
import io.etcd.jetcd.api.MemberUpdateResponse;
import io.grpc.stub.StreamObserver;

/** A read-only implementation of etcd's Cluster service. */
final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private static final String INSTEAD = "change members with kv admin node";

  private final Stores stores;
  private final Settings settings;
  private final String scheme;

  ClusterService(Stores stores, Settings settings, boolean tls) {
    this.scheme = tls ? "https://" : "http://";
    this.stores = stores;
    this.settings = settings;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> answer) {
    if (stores.backend().view().get().formed()) {
      Calls.answer(answer, completedFuture(members()));
    } else {
      Calls.fail(answer, EtcdError.NO_LEADER.exception());
    }
  }

  private MemberListResponse members() {
    return MemberListResponse.newBuilder()
        .setHeader(stores.header(0))
        .addAllMembers(
            stores.backend().view().members().stream()
                .map(stores.backend().node()::located)
                .map(this::member)
                .toList())
        .build();
  }

  /**
   * Converts a node to an etcd member. The metadata has no etcd ports, so every node is assumed to
   * use the same port offset as this one.
   */
  private Member member(Node node) {
    String address = node.getAddress();
    int port = port(address) + settings.port() - port(settings.address());
    return Member.newBuilder()
        .setID(Store.memberId(node.getId()))
        .setName(node.getId())
        .addPeerURLs(scheme + node.getRaftAddress())
        .addClientURLs(scheme + address.substring(0, address.lastIndexOf(':') + 1) + port)
        .build();
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> answer) {
    Calls.refuse(answer, "MemberAdd", INSTEAD);
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> answer) {
    Calls.refuse(answer, "MemberRemove", INSTEAD);
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> answer) {
    Calls.refuse(answer, "MemberUpdate", INSTEAD);
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> answer) {
    Calls.refuse(answer, "MemberPromote", INSTEAD);
  }
}
