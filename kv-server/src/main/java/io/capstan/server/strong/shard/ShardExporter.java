package io.capstan.server.strong.shard;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.StoredExport;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.server.bulk.Exporter;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.LogHolds;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.v1.Store;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The source of STRONG snapshots on the bulk path (raft-log.md R14). An export has all of a shard's
 * entries except its applied record, which is the description. Thread-safe.
 *
 * @param prefixFilter selects which of a shard's key prefixes are transferred
 */
public record ShardExporter(
    Supplier<RowStore> rows, UnaryOperator<List<RowKey>> prefixFilter, LogHolds holds)
    implements Exporter {
  /** Returns the subject with which a receiver requests a shard. */
  static ByteString subject(int shard, boolean following) {
    return TransferRequest.Hold.newBuilder()
        .setShard(shard)
        .setFollowing(following)
        .build()
        .toByteString();
  }

  /** Matches the exports of a shard. */
  public static Predicate<StoredExport> ofShard(int shard) {
    Set<ByteString> subjects = Set.of(subject(shard, true), subject(shard, false));
    return export ->
        export.getRequest().getStore() == Store.STORE_STRONG
            && subjects.contains(export.getRequest().getSubject());
  }

  /** Returns the part of the log that an export's receiver needs. */
  static TransferRequest.Hold holdOf(StoredExport export) throws IOException {
    long index = AppliedRecord.parseFrom(export.getManifest().getDescription()).getIndex();
    return TransferRequest.Hold.parseFrom(export.getRequest().getSubject()).toBuilder()
        .setIndex(index)
        .build();
  }

  @Override
  public Contents export(ByteString subject, String receiver, Checkpointer checkpointer)
      throws IOException {
    TransferRequest.Hold wanted = TransferRequest.Hold.parseFrom(subject);
    ShardKeys keys = new ShardKeys(wanted.getShard());
    RowStore store = rows.get();
    holds.begin(
        keys.shard(),
        holder(receiver, wanted),
        () -> {
          try (RowStore.View live = store.snapshot()) {
            return applied(live, keys).getIndex();
          }
        });
    RowStore.View view = checkpointer.take(store);
    List<RowKey> prefixes = new ArrayList<>(prefixFilter.apply(ShardContents.prefixes(view, keys)));
    prefixes.remove(keys.applied());
    return new Contents(prefixes, applied(view, keys).toByteString());
  }

  /** A shard has no applied record while its rows are being replaced. */
  private static AppliedRecord applied(RowStore.View view, ShardKeys keys) {
    return AppliedRecords.read(view, keys)
        .orElseThrow(() ->
            CapstanException.of(Failure.UNAVAILABLE, "the source node has no data for the shard"));
  }

  @Override
  public void inUse(StoredExport export) throws IOException {
    hold(export.getReceiver(), holdOf(export));
  }

  @Override
  public void hold(String receiver, TransferRequest.Hold hold) {
    holds.hold(hold.getShard(), holder(receiver, hold), hold.getIndex());
  }

  /** The commit index of a replica that keeps following says nothing about its transfer. */
  private static String holder(String receiver, TransferRequest.Hold hold) {
    return hold.getFollowing() ? "" : receiver;
  }
}
