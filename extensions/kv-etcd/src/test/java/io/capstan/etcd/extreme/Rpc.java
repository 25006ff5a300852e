package io.capstan.etcd.extreme;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.RaftGrpc;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.KeyValueGrpc;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.ClusterGrpc;
import io.etcd.jetcd.api.ElectionGrpc;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.lock.LockGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/** A gRPC method and the port that serves it. */
record Rpc(MethodDescriptor<?, ?> method, int port) {
  static List<Rpc> all(SmallNode node) {
    return Stream.of(
            of(
                node.dataPort,
                KeyValueGrpc.getServiceDescriptor(),
                AdminGrpc.getServiceDescriptor(),
                BackupGrpc.getServiceDescriptor(),
                PeerGrpc.getServiceDescriptor(),
                HealthGrpc.getServiceDescriptor(),
                ServerReflectionGrpc.getServiceDescriptor()),
            of(node.raftPort, RaftGrpc.getServiceDescriptor()),
            of(
                node.etcdPort,
                KVGrpc.getServiceDescriptor(),
                WatchGrpc.getServiceDescriptor(),
                LeaseGrpc.getServiceDescriptor(),
                LockGrpc.getServiceDescriptor(),
                ElectionGrpc.getServiceDescriptor(),
                MaintenanceGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                AuthGrpc.getServiceDescriptor()))
        .flatMap(Function.identity())
        .toList();
  }

  private static Stream<Rpc> of(int port, ServiceDescriptor... services) {
    return Stream.of(services)
        .flatMap(service -> service.getMethods().stream())
        .map(method -> new Rpc(method, port));
  }

  String name() {
    return String.valueOf(method.getBareMethodName());
  }

  Descriptor requestType() {
    var marshaller = (PrototypeMarshaller<?>) method.getRequestMarshaller();
    return ((Message) Objects.requireNonNull(marshaller.getMessagePrototype()))
        .getDescriptorForType();
  }

  /** Returns true if a successful call may never end, or takes as long as the store is large. */
  boolean isLongLived() {
    return name().matches("Watch|Observe|Lock|Campaign|Digest|Snapshot|Defragment");
  }

  /** Returns true if the requests or the responses contain values. */
  boolean carriesValues() {
    return name()
        .matches(
            "Get|Put|CompareAndSet|Batch.*|Transact|.*Scan.*|Pipeline|ReadMerges|Replicate|Range|Txn|Watch|Leader|Observe");
  }

  /** Returns the number of requests per seed, which is higher for types with many shapes. */
  int rounds() {
    return name().matches("Pipeline|Replicate|Exchange|Txn") ? 8 : 1;
  }
}
