package io.capstan.server.cluster.load;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.LoadStep;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.Row;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.transaction.Plans;
import io.capstan.server.log.Admission;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.LoadPaths;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.Staging;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.SstEntries;
import io.capstan.server.storage.rocksdb.SstFile;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.apply.StoredIndexes;
import io.capstan.v1.Keyspace;
import io.capstan.v1.LoadFile;
import io.capstan.v1.LoadPosition;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the log entries that ingest files, and of the checks before them. */
class ShardIngestionTest {
  private static final int KEYSPACE = 5;
  private static final ShardKeys KEYS = new ShardKeys(0);
  private static final LoadFile LOAD =
      LoadFile.newBuilder().setKeyspaceIncarnation(KEYSPACE).setLoad(7).setShard(0).build();
  private static final Version VERSION = new LogVersion(1, 0);
  private static final Command END = command(LoadStep.newBuilder().setFile(LOAD).setEnd(true));

  @TempDir private Path root;
  private final List<RowStore> stores = new ArrayList<>();
  private int files;

  private final class Replica {
    final RowStore store =
        RocksRowStore.open(root.resolve("store" + stores.size()), RocksOptions.STRONG);
    final ShardApplier applier =
        new ShardApplier(
            store,
            KEYS,
            new DigestMarks(store, KEYS, Runnable::run),
            new SideloadedFiles(new LoadPaths(root)));

    Replica() {
      stores.add(store);
      applier.restore();
      apply(0, command(LoadStep.newBuilder().setFile(LOAD).setBegin(true)));
    }

    WriteOutcome apply(long millis, Command... commands) {
      var next = new LogPosition(1, Math.max(1, applier.position().index() + 1));
      return applier.apply(next, entry(millis, commands)).outcomes().get(0);
    }

    List<String> rows() {
      return entries()
          .filter(entry -> RowKey.Kind.ROW.isKindOf(entry.key()))
          .map(entry ->
              RowKey.parse(entry.key()).rest().toStringUtf8()
                  + "="
                  + RowCodec.decode(entry.key(), entry.value()).payload().toStringUtf8())
          .toList();
    }

    List<ByteString> contents() {
      return entries()
          .flatMap(entry -> Stream.of(entry.key(), entry.value()))
          .map(ByteString::copyFrom)
          .toList();
    }

    private Stream<RowStore.Entry> entries() {
      try (RowStore.View view = store.snapshot()) {
        return view
            .scan(new byte[] {0}, new byte[] {127}, new RowStore.PageLimit(100, 1 << 20))
            .stream();
      }
    }
  }

  @AfterEach
  void close() {
    stores.forEach(RowStore::close);
  }

  @Test
  void aFileIsRefusedIfItsEntryBeginsUnderARangeLock() throws IOException {
    Replica replica = new Replica();
    Command file = file("", 0, "a");
    var message = Command.newBuilder();
    message.getTransactionBuilder().setPrepare(true).addAllSteps(Plans.of(0, "0#").steps(0));
    assertTrue(replica.apply(0, message.build()).getApplied());
    message.getTransactionBuilder().setResolve(0).clearSteps();

    var outcomes =
        replica.applier.apply(new LogPosition(1, 3), entry(0, message.build(), file)).outcomes();

    assertTrue(outcomes.get(1).getConflict());
    assertEquals(List.of(), replica.rows());
    assertTrue(replica.apply(0, file).getApplied());
    assertEquals(List.of("a=backup"), replica.rows());
  }

  @Test
  void aFileInvalidatesASnapshotThatIsBeingTaken() throws IOException {
    Replica replica = new Replica();
    var rows = new ShardRows(replica.store, KEYS, replica.applier);
    try (ReadView readView = rows.openView(ReadView.Mode.WATCHING).toCompletableFuture().join()) {
      replica.apply(0, file("", 0, "a"));
      readView.window().end();
      assertTrue(readView.window().changedAny(row -> row.key().equals(copyFromUtf8("a"))));
    }
  }

  @Test
  void aFileMakesTheIndexesBuildAgainFromItsFirstRow() throws IOException {
    Replica replica = new Replica();
    var indexes = new StoredIndexes(replica.store, KEYS, KEYSPACE);
    replica.apply(1, StoredIndexes.configure(KEYSPACE, 1, StoredIndexes.index(1, "/n")), put("a"));
    replica.apply(1, Commands.in(KEYSPACE, Commands.withTtl(Commands.put("c", "{\"n\":1}"), 1)));
    indexes.assertExact();

    replica.apply(2, file("", 0, "b", "c"));
    replica.apply(2, file("c", 0, "d"));

    assertEquals(copyFromUtf8("b"), indexes.head().getStates(0).getCursor());
    assertEquals(indexes.head(), replica.applier.indexes().get(KEYSPACE));
    replica.apply(3, IndexCommands.build(KEYSPACE, 10));
    indexes.assertExact();
  }

  @Test
  void aLiveRowSurvivesAFileAndIngestedRowsExpire() throws IOException {
    Replica replica = new Replica();
    replica.apply(1, put("b"));
    replica.apply(2, file("", 100, "a", "b", "c"));
    assertEquals(List.of("a=backup", "b=client", "c=backup"), replica.rows());
    replica.apply(100, END);
    assertEquals(List.of("b=client"), replica.rows());
  }

  @Test
  void rowsAreCheckedAgainOnceAFileMayHaveReplacedThem() throws IOException {
    Replica replica = new Replica();
    Command.Builder expiring = put("a").toBuilder();
    expiring.getWriteBuilder().setTtlMillis(50);
    replica.apply(1, expiring.build());
    replica.apply(2, file("", 0, "b"));
    replica.store.write(
        new RowStore.Batch().delete(KEYS.row(KEYSPACE, ByteString.copyFromUtf8("a")).toBytes()));
    assertThrows(IllegalStateException.class, () -> replica.apply(100, END));
  }

  @Test
  void replayOnAStoreThatHasTheFileGivesTheSameState() throws IOException {
    // The rows expire before the entry, in the entry, or after it.
    for (long expiry : List.of(5L, 15L, 25L)) {
      Command file = file("", expiry, "a", "b");
      Replica healthy = new Replica();
      Replica crashed = new Replica();
      for (Replica replica : List.of(healthy, crashed)) {
        replica.apply(10, put("z"));
      }
      try (Staging staging = crashed.store.stage()) {
        staging.adopt(new LoadPaths(root).rows(file.getLoad().getFile()));
        staging.adopt(new LoadPaths(root).expiries(file.getLoad().getFile()));
        staging.ingest();
      }
      crashed.applier.restore();
      for (Replica replica : List.of(healthy, crashed)) {
        replica.apply(20, put("a"), file);
      }
      assertEquals(healthy.contents(), crashed.contents(), "expiry " + expiry);
    }
  }

  @Test
  void onlyTheNextFileOfAnOpenLoadIsIngested() throws IOException {
    Replica replica = new Replica();
    Command first = file("", 0, "a");
    Command second = file("a", 0, "b");
    assertEquals(0, replica.apply(0, second).getLoad().getRows());
    assertEquals(1, replica.apply(0, first, first).getLoad().getRows());
    replica.apply(0, END);
    replica.applier.restore();
    replica.apply(0, command(LoadStep.newBuilder().setFile(LOAD).setBegin(true)));
    replica.apply(0, END);
    LoadPosition ended = replica.apply(0, second).getLoad();
    assertTrue(ended.getComplete());
    assertEquals(1, ended.getRows());
    assertEquals(List.of("a=backup"), replica.rows());
  }

  @Test
  void anEntryIsAdmittedWithoutItsFileOnlyAfterTheLoadHasEnded() throws IOException {
    Replica replica = new Replica();
    ByteBuffer unsealed = entry(0, file("", 0, "a"), put("b"));
    assertEquals(Admission.FETCHING, replica.applier.admit(9, unsealed, () -> "n1"));
    replica.apply(0, END);
    assertEquals(Admission.READY, replica.applier.admit(9, unsealed, () -> "n1"));
  }

  @Test
  void theMarkOfFilesIsTheLastFieldOfAnEntry() {
    assertTrue(
        ShardEntry.getDescriptor().getFields().stream()
            .allMatch(field -> field.getNumber() <= ShardEntry.HAS_FILES_FIELD_NUMBER));
  }

  @Test
  void entriesOutsideTheTargetAreRefused() {
    Keyspace keyspace =
        Keyspace.newBuilder().setIncarnation(KEYSPACE).setMode(Mode.MODE_STRONG).build();
    ShardLayout layout =
        ShardLayout.of(
            ClusterMetadata.newBuilder()
                .addShards(Shard.newBuilder().setId(0))
                .addShards(Shard.newBuilder().setId(1))
                .build());
    Map<Integer, ByteString> byShard = new HashMap<>();
    IntStream.range(0, 20)
        .mapToObj(i -> copyFromUtf8("k" + i))
        .forEach(key -> byShard.put(layout.shardOf(keyspace, key.toByteArray()).getId(), key));
    ByteString own = Objects.requireNonNull(byShard.get(0));
    ByteString other = Objects.requireNonNull(byShard.get(1));
    RowCheck check = new RowCheck(keyspace, layout, LOAD);
    Row row = Row.of(VERSION, own);
    assertEquals(row, check.of(stored(KEYS.row(KEYSPACE, own), row)));
    for (RowStore.Entry entry :
        List.of(
            stored(KEYS.row(KEYSPACE + 1, own), row),
            stored(KEYS.row(KEYSPACE, other), row),
            stored(new ShardKeys(1).row(KEYSPACE, other), row),
            stored(KEYS.session(1), row),
            stored(KEYS.row(KEYSPACE, own), Row.tombstone(VERSION)),
            new RowStore.Entry(KEYS.row(KEYSPACE, own).toBytes(), new byte[40]))) {
      assertEquals(
          Failure.INVALID_ARGUMENT,
          assertThrows(CapstanException.class, () -> check.of(entry)).failure());
    }
  }

  @Test
  void aFileThatRocksDbCannotIngestIsRefusedBeforeItIsLogged() throws IOException {
    RowStore store = new Replica().store;
    store.flush();
    try (Stream<Path> all = Files.list(root.resolve("store0"));
        Staging staging = store.stage()) {
      Path flushed =
          all.filter(path -> path.toString().endsWith(".sst")).max(Path::compareTo).orElseThrow();
      staging.adopt(flushed);
      assertThrows(StoreException.class, staging::ingest);
      assertThrows(StoreException.class, () -> new SstEntries(flushed).close(), "the check");
    }
  }

  private Command file(String after, long expiry, String... keys) throws IOException {
    LoadPaths paths = new LoadPaths(root);
    LoadFile name = LOAD.toBuilder().setId(++files).build();
    Files.createDirectories(paths.directory(name));
    var summary = new FileSummary();
    Row row = new Row(0, expiry, VERSION, copyFromUtf8("backup"));
    try (SstFile file = new SstFile(paths.rows(name))) {
      for (String key : keys) {
        RowStore.Entry entry = stored(KEYS.row(KEYSPACE, copyFromUtf8(key)), row);
        file.add(entry.key(), entry.value());
        summary.add(RowKey.parse(entry.key()), row);
      }
      file.finish();
    }
    return command(
        LoadStep.newBuilder()
            .setFile(name)
            .setIngest(
                summary.finish(1, paths.expiries(name)).toBuilder().setAfter(copyFromUtf8(after))));
  }

  private static RowStore.Entry stored(RowKey key, Row row) {
    return new RowStore.Entry(key.toBytes(), RowCodec.encode(key.toBytes(), row));
  }

  private static Command command(LoadStep.Builder step) {
    return Command.newBuilder().setKeyspaceIncarnation(KEYSPACE).setLoad(step).build();
  }

  private static Command put(String key) {
    var command = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    command.getWriteBuilder().setKey(copyFromUtf8(key)).setPut(copyFromUtf8("client"));
    return command.build();
  }

  private static ByteBuffer entry(long millis, Command... commands) {
    return ByteBuffer.wrap(
        EntryCodec.encode(
            ShardEntry.newBuilder()
                .setTimeMillis(millis)
                .setRepeatsExpiry(true)
                .addAllCommands(List.of(commands))
                .build()));
  }
}
