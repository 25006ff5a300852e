package io.capstan.jepsen.cluster;

import io.capstan.client.shell.CommandFailed;
import io.capstan.runtime.Poll;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** A readiness probe that polls the status that nodes report. Thread-safe. */
final class Readiness {
  private static final long CALL_SECONDS_MAX = 2;
  private static final int TAIL_LINES = 40;
  private static final String NOT_READY = "not ready: ";

  /**
   * The timeout without progress. Startup can take minutes on a busy machine, so waiting continues
   * while the node makes progress.
   */
  private static final Duration QUIET_MAX = Duration.ofMinutes(1);

  private static final Duration START_MAX = Duration.ofMinutes(10);

  private final ChannelFactory channels;
  private final Poll poll = Poll.system();

  Readiness(ChannelFactory channels) {
    this.channels = channels;
  }

  /**
   * Blocks until a node is serving.
   *
   * @throws CommandFailed if the node exits or makes no progress for a minute
   */
  void await(ServerProcess node) {
    await(node, List.of());
  }

  /** Blocks until a node is serving. Fails early if one of the {@code needed} nodes exits. */
  void await(ServerProcess node, Collection<ServerProcess> needed) {
    ManagedChannel channel = channels.open(node.address());
    long begun = poll.ticker().nanos();
    AtomicReference<String> reason = new AtomicReference<>("not asked yet");
    try {
      boolean serves =
          poll.whileMoving(
              QUIET_MAX,
              START_MAX,
              () -> List.of(reason.get(), node.console().length()),
              () -> {
                requireAlive(node);
                String because = notReadyBecause(channel);
                reason.set(because);
                // Checked only here, because each Docker query forks a process.
                if (because.startsWith(NOT_READY)) {
                  needed.forEach(Readiness::requireAlive);
                }
                return because.isEmpty();
              });
      if (!serves) {
        throw CommandFailed.unavailable(
            "%s is not ready after %d s: %s\n%s"
                .formatted(node.id(), secondsSince(begun), reason.get(), node.tail(TAIL_LINES)),
            "if the machine is busy, retry under less load or with fewer nodes; " + logOf(node));
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private long secondsSince(long begun) {
    return Duration.ofNanos(poll.ticker().nanos() - begun).toSeconds();
  }

  private static void requireAlive(ServerProcess node) {
    if (!node.isAlive()) {
      throw CommandFailed.unavailable(
          "%s exited with code %d before it was ready; end of its log:\n%s"
              .formatted(node.id(), node.awaitEnd(), node.tail(TAIL_LINES)),
          logOf(node));
    }
  }

  private static String logOf(ServerProcess node) {
    return "its log: " + node.plan().console();
  }

  /** Returns why the node is not ready, or an empty string if it is. */
  private static String notReadyBecause(ManagedChannel channel) {
    // After failed attempts, the channel would otherwise back off for seconds.
    channel.resetConnectBackoff();
    try {
      GetNodeStatusResponse status =
          AdminGrpc.newBlockingStub(channel)
              .withDeadlineAfter(CALL_SECONDS_MAX, TimeUnit.SECONDS)
              .getNodeStatus(GetNodeStatusRequest.newBuilder().setAwaitReady(true).build());
      return status.getReady() ? "" : NOT_READY + status.getNotReadyBecause();
    } catch (StatusRuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
