package io.capstan.server.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The metadata log of a cluster whose upgrade is not finished. Entries are applied only when the
 * test asks. Not thread-safe.
 */
public final class ManualMetadataLog implements MetadataGroup.Log {
  private final MembershipView view;
  private final Queue<Runnable> pending = new ArrayDeque<>();

  public ManualMetadataLog(MembershipView view) {
    this.view = view;
    view.advance(Clusters.formed());
  }

  @Override
  public CompletionStage<Object> submit(byte[] entry) {
    try {
      var command = MetadataCommand.parseFrom(ByteBuffer.wrap(entry, 1, entry.length - 1));
      CompletableFuture<Object> applied = new CompletableFuture<>();
      pending.add(() -> applied.complete(apply(command)));
      return applied;
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  /** Applies a command ahead of all pending entries. */
  public MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(view.get().metadata(), command);
    view.advance(result.getMetadata());
    return result;
  }

  public void applyNext() {
    pending.remove().run();
  }

  public void applyAll() {
    while (!pending.isEmpty()) {
      applyNext();
    }
  }

  @Override
  public String leader() {
    return "n1";
  }
}
