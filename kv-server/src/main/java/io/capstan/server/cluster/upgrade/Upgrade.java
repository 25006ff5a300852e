package io.capstan.server.cluster.upgrade;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.server.core.FirstRelease;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.storage.files.DowngradeGuard;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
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
 * The upgrade from an earlier release. Until an operator finishes it, the node writes nothing that
 * the earlier release cannot read. Thread-safe.
 */
public final class Upgrade {
  private static final Logger LOG = LoggerFactory.getLogger(Upgrade.class);

  private final DowngradeGuard downgradeGuard;
  private final NodeDirectory directory;
  private final MetadataGroup metadata;
  private final MembershipView view;
  private final Executor blocking;
  private int markedFormat = Identity.FORMAT;

  /** Creates an instance, which writes to disk on {@code blocking}. */
  public Upgrade(
      DowngradeGuard downgradeGuard,
      NodeDirectory directory,
      MetadataGroup metadata,
      MembershipView view,
      Executor blocking) {
    this.downgradeGuard = downgradeGuard;
    this.directory = directory;
    this.metadata = metadata;
    this.view = view;
    this.blocking = blocking;
  }

  public boolean isFinished() {
    return !downgradeGuard.isOpen() && view.get().hasLatestFormat();
  }

  /** Marks this node's directory with the format that the cluster has reached. May block. */
  public void follow() {
    try {
      markDirectory();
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
    return metadata
        .proposeTo(
            members, MetadataCommand.newBuilder().setRaiseFormat(Feature.LATEST_FORMAT).build())
        .thenRunAsync(this::markDirectory, blocking);
  }

  private synchronized void markDirectory() {
    int format = Identity.formatFor(view.get().metadata().getFormat());
    if (format <= markedFormat) {
      return;
    }
    try {
      downgradeGuard.close();
      directory.raiseFormat(format);
      markedFormat = format;
    } catch (IOException e) {
      throw new UncheckedIOException("the upgrade cannot be finished: " + e.getMessage(), e);
    }
  }

  /** Makes a replica reject commands that release 1 cannot apply while a downgrade is possible. */
  public ShardReplica guard(ShardReplica own) {
    return downgradeGuard.allows(Feature.EXTENDED_WRITES)
        ? own
        : new ShardReplica(own.shard(), new Guarded(own.log()), own.rows());
  }

  private final class Guarded extends ForwardingShardLog {
    Guarded(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      Optional<CapstanException> refusal =
          FirstRelease.knows(command)
              ? Optional.empty()
              : downgradeGuard.refusal(Feature.EXTENDED_WRITES);
      return refusal.isPresent()
          ? CompletableFuture.failedFuture(refusal.get())
          : super.write(command, deadlineNanos);
    }
  }
}
