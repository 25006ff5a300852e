package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class EtcdShutdownTest {
  @Test
  void aPutInFlightFinishesAndAWatchIsCanceled(@TempDir Path directory) throws Exception {
    try (var server = new EtcdNode(directory)) {
      var put =
          ClientCalls.blockingClientStreamingCall(
              server.channel,
              KVGrpc.getPutMethod().toBuilder().setType(MethodType.CLIENT_STREAMING).build(),
              CallOptions.DEFAULT);
      assertTrue(put.write(PutRequest.newBuilder().setKey(copyFromUtf8("key")).build()));
      var watch = WatchGrpc.newBlockingV2Stub(server.channel).watch();
      WatchRequest.Builder create = WatchRequest.newBuilder();
      create.getCreateRequestBuilder().setKey(copyFromUtf8("other"));
      assertTrue(watch.write(create.build()) && watch.read().getCreated());
      var goAway = new CountDownLatch(1);
      server.channel.notifyWhenStateChanged(ConnectivityState.READY, goAway::countDown);

      Thread stopping = Threads.start("stop", server.node::close);
      goAway.await();
      put.halfClose(); // The node executes the put only now.

      assertEquals(2, put.read().getHeader().getRevision());
      stopping.join();
      assertThrows(StatusException.class, watch::read);
    }
  }
}
