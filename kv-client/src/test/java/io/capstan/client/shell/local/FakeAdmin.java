package io.capstan.client.shell.local;

import io.capstan.transport.ChannelFactory;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A fake Admin service that returns the same node status and cluster view at every address. */
final class FakeAdmin implements AutoCloseable {
  private final String name = "admin-" + UUID.randomUUID();
  private final Channels channels = new Channels();
  private final Server server;
  private volatile GetNodeStatusResponse status = GetNodeStatusResponse.getDefaultInstance();
  private volatile GetClusterResponse cluster = GetClusterResponse.getDefaultInstance();

  FakeAdmin() {
    try {
      server =
          InProcessServerBuilder.forName(name)
              .directExecutor()
              .addService(new Service())
              .build()
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void answer(GetNodeStatusResponse newStatus) {
    status = newStatus;
  }

  void answer(GetClusterResponse newCluster) {
    cluster = newCluster;
  }

  ChannelFactory channels() {
    return channels;
  }

  /** Stops the server, but leaves the channels open. */
  void stop() {
    server.shutdownNow();
  }

  @Override
  public void close() {
    channels.close();
    server.shutdownNow();
  }

  private final class Service extends AdminGrpc.AdminImplBase {
    @Override
    public void getNodeStatus(
        GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> answer) {
      answer.onNext(status);
      answer.onCompleted();
    }

    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> answer) {
      answer.onNext(cluster);
      answer.onCompleted();
    }
  }

  private final class Channels implements ChannelFactory {
    private final List<ManagedChannel> opened = new ArrayList<>();

    @Override
    public ManagedChannel open(String hostPort) {
      ManagedChannel channel = InProcessChannelBuilder.forName(name).directExecutor().build();
      opened.add(channel);
      return channel;
    }

    @Override
    public void close() {
      opened.forEach(ManagedChannel::shutdownNow);
    }
  }
}
