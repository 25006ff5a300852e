package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.LoadStep;
import io.capstan.server.core.Row;
import io.capstan.server.log.Admission;
import io.capstan.server.storage.LoadPaths;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.Staging;
import io.capstan.server.storage.rocksdb.SstEntries;
import io.capstan.v1.LoadFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiFunction;

/** The SST files to which the logs of this node's shards refer (decision 035). Thread-safe. */
public final class SideloadedFiles {
  private final LoadPaths paths;
  private volatile BiFunction<LoadFile, String, Admission> fetcher =
      (file, leader) -> Admission.FETCHING;

  public SideloadedFiles(LoadPaths paths) {
    this.paths = paths;
  }

  /** Returns an instance for a replica that takes part in no load. */
  public static SideloadedFiles none() {
    return new SideloadedFiles(new LoadPaths(Path.of("loads")));
  }

  /** Sets the function that starts fetching a file from a node. It must not block. */
  public void fetchWith(BiFunction<LoadFile, String, Admission> function) {
    fetcher = function;
  }

  public boolean has(LoadFile file) {
    return Files.exists(paths.summary(file));
  }

  Admission require(LoadFile file, String leader) {
    return has(file) ? Admission.READY : fetcher.apply(file, leader);
  }

  /**
   * Atomically and durably adds a file's rows and their expiry index, except for keys that have a
   * live row. Repeating the call changes nothing, so an entry can be replayed on a store that
   * already has its file.
   */
  void ingest(RowStore store, LoadStep step, long shardMillis) {
    LoadFile file = step.getFile();
    if (!Files.exists(paths.rows(file))) {
      throw new IllegalStateException(
          paths.rows(file) + " is missing; replace this replica with kv admin rebuild");
    }
    List<Path> tables =
        step.getIngest().hasEarliestExpiryMillis()
            ? List.of(paths.rows(file), paths.expiries(file))
            : List.of(paths.rows(file));
    try (Staging staging = store.stage()) {
      if (isEmpty(store, step)) {
        tables.forEach(staging::adopt);
      } else if (!stageAbsent(store, tables, shardMillis, staging)) {
        return;
      }
      staging.finish();
      staging.ingest();
    }
  }

  private static boolean isEmpty(RowStore store, LoadStep step) {
    var keys = new ShardKeys(step.getFile().getShard());
    int keyspace = step.getFile().getKeyspaceIncarnation();
    byte[] first = keys.row(keyspace, step.getIngest().getFirstKey()).toBytes();
    byte[] last = keys.row(keyspace, step.getIngest().getLastKey()).toBytes();
    try (RowStore.View view = store.uncachedSnapshot()) {
      return view.scan(first, RowKey.successor(last), RowStore.PageLimit.FIRST).isEmpty();
    }
  }

  /** Stages the entries of keys without a live row, and returns true if there are any. */
  private static boolean stageAbsent(
      RowStore store, List<Path> tables, long shardMillis, Staging staging) {
    boolean any = false;
    for (Path table : tables) {
      try (var entries = new SstEntries(table)) {
        while (entries.hasNext()) {
          RowStore.Entry entry = entries.next();
          if (vacate(store, RowKey.parse(entry.key()), shardMillis)) {
            staging.add(entry.key(), entry.value());
            any = true;
          }
        }
      }
    }
    return any;
  }

  /** Returns true unless an entry's user key has a live row. Deletes an expired one. */
  private static boolean vacate(RowStore store, RowKey entry, long shardMillis) {
    var keys = new ShardKeys(entry.shard());
    ByteString userKey =
        entry.kind() == RowKey.Kind.ROW ? entry.rest() : ShardKeys.userKeyOf(entry);
    byte[] key = keys.row(entry.keyspaceIncarnation(), userKey).toBytes();
    byte[] value = store.get(key);
    if (value == null) {
      return true;
    }
    Row row = RowCodec.decode(key, value);
    if (row.isLiveAt(shardMillis)) {
      return false;
    }
    RowKey expiry = keys.expiry(entry.keyspaceIncarnation(), row.expiryMillis(), userKey);
    store.write(new RowStore.Batch().delete(key).delete(expiry.toBytes()));
    return true;
  }
}
