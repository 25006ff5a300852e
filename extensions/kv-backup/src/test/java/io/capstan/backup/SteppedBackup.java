package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.storage.LockMode;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.StopSignal;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.GetClusterResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** One run of the backup tool, with actions between chosen requests. */
final class SteppedBackup implements ChannelFactory, ClientInterceptor {
  private final Map<String, Runnable> actions = new ConcurrentHashMap<>();
  private final Map<String, Integer> sent = new ConcurrentHashMap<>();
  private final Map<String, Integer> answered = new ConcurrentHashMap<>();
  private final List<ManagedChannel> opened = new CopyOnWriteArrayList<>();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private boolean unfinishedUpgrade;

  /**
   * Shows the tool release 3's format, so that it pauses transactions instead of taking a snapshot
   * point.
   */
  SteppedBackup withUnfinishedUpgrade() {
    unfinishedUpgrade = true;
    return this;
  }

  /**
   * Runs an action before a method's call with this number, once the earlier ones have succeeded.
   */
  SteppedBackup before(String method, int call, Runnable action) {
    actions.put(method + call, action);
    return this;
  }

  /** Like {@link #before}, for every call of a method. */
  void beforeEach(String method, Runnable action) {
    actions.put(method, action);
  }

  BackupManifest run(Bank bank, Path directory) {
    try (var channels = this;
        var client =
            CapstanClient.builder()
                .seeds(bank.addresses)
                .deadline(Bank.TIMEOUT)
                .clientChannels(channels)
                .build();
        var storage = new DirectoryStorage(directory);
        var stop = new StopSignal();
        var progress = new Progress(Bank.terminal(output))) {
      BackupRepository backups = BackupRepository.openOrMake(storage);
      storage.lock(LockMode.ADD);
      return new BackupRun(client, backups, Set.of(), Clocks.system(), stop, progress).run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String output() {
    return output.toString(UTF_8);
  }

  int calls(String method) {
    return sent.getOrDefault(method, 0);
  }

  @Override
  public ManagedChannel open(String hostPort) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(hostPort, InsecureChannelCredentials.create())
            .intercept(this)
            .build();
    opened.add(channel);
    return channel;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    String name = String.valueOf(method.getBareMethodName());
    int call = sent.merge(name, 1, Integer::sum);
    Runnable action = actions.getOrDefault(name + call, actions.get(name));
    if (action != null) {
      assertTrue(
          Poll.system().until(Bank.TIMEOUT, () -> answered.getOrDefault(name, 0) == call - 1));
      action.run();
    }
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(observed(name, listener), headers);
      }
    };
  }

  private <R> ClientCall.Listener<R> observed(String method, ClientCall.Listener<R> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      @SuppressWarnings("unchecked") // The response keeps its type.
      public void onMessage(R response) {
        answered.merge(method, 1, Integer::sum);
        super.onMessage(
            unfinishedUpgrade && response instanceof GetClusterResponse cluster
                ? (R) cluster.toBuilder().setFormat(9).build()
                : response);
      }
    };
  }

  @Override
  public void close() {
    opened.forEach(ManagedChannel::shutdownNow);
  }
}
