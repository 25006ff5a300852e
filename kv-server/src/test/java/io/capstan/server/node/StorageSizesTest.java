package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.config.ServerConfig;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.strong.log.RaftSettings;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageSizesTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;
  private static final Machine LARGE = machine(64 * GIB, 1000 * GIB, false);

  @ParameterizedTest
  @CsvSource({"1, 10, 85", "3, 64, 597", "16, 128, 3925", "64, 128, 16213"})
  void rocksDbGetsAThirdOfWhatTheJvmLeaves(long gibibytes, long memtable, long total) {
    StorageSizes sizes = sizes(machine(gibibytes * GIB, 100 * GIB, false));
    assertEquals(memtable, sizes.memtableBytes() / MIB);
    assertEquals(total, sizes.memoryBytes() / MIB);
  }

  @Test
  void aNodeOnLoopbackLeavesTheMemoryToOthers() {
    assertTrue(Machine.measure(config(), FileOps.system()).isShared());
    assertFalse(Machine.measure(config("--listen=db1", "--insecure"), FileOps.system()).isShared());
    assertEquals(512 * MIB, sizes(machine(64 * GIB, 100 * GIB, true)).memoryBytes());
  }

  @Test
  void explicitSizesApplyPerStoreGroupAndPeer() {
    StorageSizes sizes =
        sizes(
            LARGE,
            "--storage-memtable=8MiB",
            "--storage-block-cache=32MiB",
            "--raft-log-flush-bytes=1MiB",
            "--raft-log-bytes-max=2MiB",
            "--eventual-hint-bytes-max=3MiB",
            "--eventual-hint-rows-max=0");
    assertEquals(2 * (2 * 8 + 32) * MIB, sizes.memoryBytes());
    assertEquals(32 * MIB, sizes.options(sizes.newSharedRocks(), true).blockCacheBytes());
    assertEquals(RaftSettings.Log.defaults().withBytes(MIB, 2 * MIB), sizes.raftLog());
    assertEquals(3 * MIB, StorageSizes.hintBytes(sizes.config().eventual(), LARGE.diskBytes()));
    assertEquals(0, StorageSizes.hintRows(sizes.config().eventual(), LARGE.diskBytes()));
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "50, 2", "1000, 8"})
  void concurrentCompactionsFitInHalfOfTheReserve(long gibibytes, int compactions) {
    StorageSizes sizes = sizes(machine(64 * GIB, gibibytes * GIB, false));
    RocksOptions options = sizes.options(sizes.newSharedRocks(), false);
    assertEquals(compactions, options.compactions());
    assertTrue(
        compactions * options.compactionBytes() <= sizes.diskReserve().of(gibibytes * GIB) / 2);
  }

  @ParameterizedTest
  @CsvSource({"0, 256, 1024", "20, 2048, 1024", "100, 10240, 5120", "4000, 16384, 16384"})
  void logsAndHintsGrowWithTheDisk(long gibibytes, long log, long hints) {
    StorageSizes sizes =
        sizes(machine(8 * GIB, gibibytes * GIB, false), "--raft-log-bytes-max=auto");
    assertEquals(log * MIB, sizes.raftLog().budget().bytes());
    assertEquals(hints * MIB, StorageSizes.hintBytes(config().eventual(), gibibytes * GIB));
  }

  private static Machine machine(long memory, long disk, boolean isShared) {
    return new Machine(new ThreadCounts(16), memory, memory / 4, disk, isShared);
  }

  private static StorageSizes sizes(Machine machine, String... flags) {
    return new StorageSizes(config(flags), machine);
  }

  private static ServerConfig config(String... flags) {
    Stream<String> required =
        Stream.of("--cluster-id=c", "--node-id=n1", "--initial-nodes=n1=127.0.0.1:7400");
    return ServerConfig.ofFlags(Stream.concat(required, Stream.of(flags)).toList());
  }
}
