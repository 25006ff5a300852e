package io.capstan.server.strong.shard;

import io.capstan.peer.v1.CopyMetadataRequest;
import io.capstan.peer.v1.CopyMetadataResponse;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.transport.PeerClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshot installation for the local metadata replica. When the replica cannot catch up from the
 * log, this class fetches the state from another node and restarts the replica from it (raft-log.md
 * R14).
 *
 * <p>Thread safety: {@link #begin} is called by one thread at a time.
 */
public final class MetadataRestore {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataRestore.class);
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

  private final String clusterId;
  private final RaftHost host;
  private final StagedMetadataSnapshot snapshot;
  private final PeerClient peers;
  private final Ticker ticker;
  private final Executor background;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile long pausedUntilNanos;

  /** Creates an idle instance. It may block {@code background} for a second. */
  public MetadataRestore(
      String clusterId,
      RaftHost host,
      StagedMetadataSnapshot snapshot,
      PeerClient peers,
      Ticker ticker,
      Executor background) {
    this.clusterId = clusterId;
    this.host = host;
    this.snapshot = snapshot;
    this.peers = peers;
    this.ticker = ticker;
    this.background = background;
    this.pausedUntilNanos = ticker.nanos();
  }

  /** Starts fetching another node's snapshot, unless a transfer is in flight or has just failed. */
  void begin(RaftGroup group, String from) {
    if (ticker.nanos() - pausedUntilNanos < 0 || !busy.compareAndSet(false, true)) {
      return;
    }
    Futures.onCompletion(
        stagedOrFetched(from).thenAcceptAsync(last -> install(group, last), background),
        (done, failure) -> {
          if (failure != null) {
            LOG.warn("Cannot restore the metadata from a snapshot of node {}", from, failure);
            pausedUntilNanos = ticker.nanos() + PAUSE_AFTER_FAILURE.toNanos();
            group.snapshotFailed();
          }
          busy.set(false);
        });
  }

  private CompletionStage<LogPosition> stagedOrFetched(String from) {
    try {
      // Reuse a snapshot that failed to install: it may be the only metadata left on this node.
      Optional<LogPosition> staged = snapshot.position();
      if (staged.isPresent()) {
        return CompletableFuture.completedFuture(staged.get());
      }
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    CopyMetadataRequest request = CopyMetadataRequest.newBuilder().setClusterId(clusterId).build();
    return peers.copyMetadata(from, request).thenApplyAsync(this::stage, background);
  }

  private LogPosition stage(CopyMetadataResponse response) {
    try {
      return snapshot.keep(response.getRecord());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void install(RaftGroup group, LogPosition last) {
    try {
      host.install(group.lineage());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    LOG.info("Installed a metadata snapshot from another node at log index {}", last.index());
  }
}
