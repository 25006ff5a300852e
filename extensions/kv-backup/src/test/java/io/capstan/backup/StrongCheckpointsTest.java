package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Poll;
import io.capstan.server.node.Seams;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.PauseTransactionsRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class StrongCheckpointsTest {
  @Test
  void aPauseIsEndedThroughOtherNodesIfItsNodeIsLost(@TempDir Path root) throws IOException {
    try (Bank bank = new Bank(root, 3, Seams.system());
        var channels = new FailingAfterPause();
        CapstanClient client =
            CapstanClient.builder().seeds(bank.addresses).clientChannels(channels).build();
        var progress = new Progress(Bank.terminal(OutputStream.nullOutputStream()))) {
      bank.transfer(0, 1, 5);
      var slow = new SlowNodes(Seams.system().ticker(), Bank.TIMEOUT);

      try (var pass =
          new StrongCheckpoints(
              client.admin(), Calls.await(client.admin().latestCluster()), progress, slow)) {
        assertThrows(PassFailedException.class, () -> pass.take(Set.of(), Duration.ofSeconds(5)));
      }

      assertTrue(Poll.system().until(Bank.TIMEOUT, () -> channels.pauses.size() == 3));
      var start = channels.pauses.get(0).toBuilder().setMillis(5_000).build();
      var end = start.toBuilder().setMillis(0).build();
      assertEquals(List.of(start, end, end), channels.pauses);
    }
  }

  /** Channels on which the node that receives the first pause times out on all later calls. */
  private static final class FailingAfterPause implements ChannelFactory, ClientInterceptor {
    final List<PauseTransactionsRequest> pauses = new CopyOnWriteArrayList<>();
    private final List<ManagedChannel> opened = new CopyOnWriteArrayList<>();
    private volatile String lost = "";

    @Override
    public ManagedChannel open(String hostPort) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(hostPort, InsecureChannelCredentials.create())
              .intercept(this, new SteppedBackup().withUnfinishedUpgrade())
              .build();
      opened.add(channel);
      return channel;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (next.authority().equals(lost)) {
        return next.newCall(method, options.withDeadlineAfter(-1, TimeUnit.SECONDS));
      }
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q message) {
          if (message instanceof PauseTransactionsRequest pause) {
            if (pauses.isEmpty()) {
              lost = next.authority();
            }
            pauses.add(pause);
          }
          super.sendMessage(message);
        }
      };
    }

    @Override
    public void close() {
      opened.forEach(ManagedChannel::shutdownNow);
    }
  }
}
