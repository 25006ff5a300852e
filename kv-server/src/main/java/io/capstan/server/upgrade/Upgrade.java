package io.capstan.server.upgrade;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.coordinator.ShardReplica;
import io.capstan.server.core.FirstRelease;
import io.capstan.server.files.DowngradeGuard;
import io.capstan.server.files.NodeDirectory;
import io.capstan.server.membership.Hellos;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.membership.MetadataApplier;
import io.capstan.server.membership.MetadataGroup;
import io.capstan.server.replication.log.ForwardingShardLog;
import io.capstan.server.replication.log.ShardLog;
import io.capstan.server.replication.log.Written;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The upgrade from release 1 or 2. Until an operator finishes it, the node writes nothing that the
 * earlier release cannot read. Thread-safe.
 */
public final class Upgrade {
  private static final Logger LOG = LoggerFactory.getLogger(Upgrade.class);

  private final DowngradeGuard downgradeGuard;
  private final NodeDirectory directory;
  private final MetadataGroup metadata;
  private final MembershipView view;
  private final PeerClient peers;
  private final Executor blocking;
  private volatile boolean finishedOnDisk;

  /** Creates an instance, which writes to disk on {@code blocking}. */
  public Upgrade(
      DowngradeGuard downgradeGuard,
      NodeDirectory directory,
      MetadataGroup metadata,
      MembershipView view,
      PeerClient peers,
      Executor blocking) {
    this.downgradeGuard = downgradeGuard;
    this.directory = directory;
    this.metadata = metadata;
    this.view = view;
    this.peers = peers;
    this.blocking = blocking;
  }

  public boolean isFinished() {
    return !downgradeGuard.isOpen() && view.get().hasFormat9();
  }

  /** Marks this node's directory once the cluster's upgrade is finished. May block. */
  public void follow() {
    try {
      if (view.get().hasFormat9()) {
        close();
      }
    } catch (UncheckedIOException e) {
      LOG.warn("The node's directory cannot be marked as upgraded yet", e);
    }
  }

  /**
   * Raises the cluster's format, which rules out a downgrade.
   *
   * @param without members whose release is not checked
   * @return a stage that fails with VERSION_UNSUPPORTED if a member does not respond or runs an
   *     earlier release
   */
  public CompletionStage<Void> finish(Collection<String> without) {
    List<Node> members =
        view.members().stream().filter(member -> !without.contains(member.getId())).toList();
    return Hellos.of(peers, members)
        .thenCompose(
            hellos -> {
              Hellos.requireMetadataFormat(
                  members.stream().map(Node::getId).toList(), hellos, MetadataApplier.FORMAT_MAX);
              return metadata.propose(
                  MetadataCommand.newBuilder().setRaiseFormat(MetadataApplier.FORMAT_MAX).build());
            })
        .thenRunAsync(this::close, blocking);
  }

  private void close() {
    if (finishedOnDisk) {
      return;
    }
    try {
      downgradeGuard.close();
      directory.raiseFormat();
      finishedOnDisk = true;
    } catch (IOException e) {
      throw new UncheckedIOException("the upgrade cannot be finished: " + e.getMessage(), e);
    }
  }

  /** Makes a replica reject commands that release 1 cannot apply while a downgrade is possible. */
  public ShardReplica guard(ShardReplica own) {
    return !downgradeGuard.isOpen()
        ? own
        : new ShardReplica(own.shard(), new Guarded(own.log()), own.rows());
  }

  private final class Guarded extends ForwardingShardLog {
    Guarded(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<Written> write(Command command, long deadlineNanos) {
      Optional<CapstanException> refusal =
          FirstRelease.knows(command) ? Optional.empty() : downgradeGuard.refusal();
      return refusal.isPresent()
          ? CompletableFuture.failedFuture(refusal.get())
          : super.write(command, deadlineNanos);
    }
  }
}
