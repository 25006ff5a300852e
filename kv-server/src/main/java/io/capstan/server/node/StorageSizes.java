package io.capstan.server.node;

import io.capstan.server.config.EventualConfig;
import io.capstan.server.config.RaftConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.storage.files.DiskReserve;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.SharedRocks;
import io.capstan.server.strong.log.RaftSettings;
import java.util.Optional;

/** The sizes of a node's stores and logs: those that are set, or else derived from the machine. */
record StorageSizes(ServerConfig config, Machine machine) {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;
  private static final int STORES = 2;

  /** An allowance for the JVM's classes, code, stacks and direct buffers. */
  private static final long JVM_OVERHEAD_BYTES = 512 * MIB;

  /** The temporary disk space that justifies another concurrent compaction. */
  private static final long COMPACTION_BYTES_MIN = 512 * MIB;

  /**
   * Returns RocksDB's share of the memory. The page cache, which holds compressed data, gets more.
   */
  private long budget() {
    long spare = machine.memoryBytes() - machine.heapBytes() - JVM_OVERHEAD_BYTES;
    return within(64 * MIB, spare / 3, machine.isShared() ? 512 * MIB : Long.MAX_VALUE);
  }

  private long derivedMemtableBytes() {
    return within(Math.min(budget() / 8, 64 * MIB), budget() / 16, 128 * MIB);
  }

  /** Returns the size of a memtable, which must fit on the disk many times over. */
  long memtableBytes() {
    long wanted = config.storage().memtableBytes().orElse(derivedMemtableBytes());
    return machine.diskBytes() == 0 ? wanted : within(MIB, wanted, machine.diskBytes() / 32);
  }

  /** Returns the memtables per store. More than two absorb bursts while a flush is slow. */
  int memtables() {
    boolean isLarge = budget() >= 4 * GIB && machine.diskBytes() >= 32 * GIB;
    return isLarge && config.storage().memtableBytes().isEmpty() ? 4 : 2;
  }

  private long allMemtablesBytes() {
    return memtableBytes() * memtables() * STORES;
  }

  /** Returns the total size of the block caches. */
  long blockCacheBytes() {
    long memtables = Math.max(allMemtablesBytes(), derivedMemtableBytes() * memtables() * STORES);
    return config
        .storage()
        .blockCacheBytes()
        .map(each -> each * STORES)
        .orElse(Math.max(budget() / 4, budget() - memtables));
  }

  /** Returns the memory that RocksDB's caches and memtables may use. */
  long memoryBytes() {
    return blockCacheBytes() + allMemtablesBytes();
  }

  SharedRocks newSharedRocks() {
    Optional<Long> perStore = config.storage().blockCacheBytes();
    return new SharedRocks(perStore.orElse(blockCacheBytes()), perStore.isEmpty());
  }

  RocksOptions options(SharedRocks shared, boolean writeAheadLog) {
    return new RocksOptions(
            memtableBytes(),
            memtables(),
            shared,
            writeAheadLog,
            false,
            compactionSpace(),
            compactions())
        .compactingWithin(compactionSpace());
  }

  /**
   * Returns the disk space that client writes must leave free. It covers the memtables, which are
   * eventually flushed, and requests accepted before the disk was found to be full.
   */
  DiskReserve diskReserve() {
    return new DiskReserve(
        config.storage().diskReservePercent(),
        allMemtablesBytes() + config.limits().inFlightBytes());
  }

  /** Returns the temporary disk space of all concurrent compactions. */
  private long compactionSpace() {
    return machine.diskBytes() == 0 ? Long.MAX_VALUE : diskReserve().of(machine.diskBytes()) / 2;
  }

  int compactions() {
    return (int)
        within(1, compactionSpace() / COMPACTION_BYTES_MIN, machine.threads().compactions());
  }

  RaftSettings.Log raftLog() {
    RaftConfig raft = config.raft();
    // One memtable fills while the previous one is being flushed.
    long replayed = raft.logFlushBytes().orElse(Math.max(16 * MIB, 2 * memtableBytes()));
    RaftSettings.Log log = RaftSettings.Log.defaults();
    if (raft.logBytesMax().isPresent()) {
      return log.withBytes(replayed, raft.logBytesMax().get());
    }
    long total = within(256 * MIB, machine.diskBytes() / 10, 16 * GIB);
    long cheap = Math.min(total, GIB); // a few seconds of reading
    return log.withBytes(replayed, total)
        .withBudget(new RaftSettings.LogBudget(total, cheap, raft.logFlushBytes().orElse(cheap)));
  }

  /** Returns the maximum size of the hints for one node. {@code diskBytes} is 0 if unknown. */
  static long hintBytes(EventualConfig config, long diskBytes) {
    return config.hintBytesMax().orElse(within(GIB, diskBytes / 20, 16 * GIB));
  }

  static long hintRows(EventualConfig config, long diskBytes) {
    return config
        .hintRowsMax()
        .map(Long::valueOf)
        .orElse(Math.max(1_000_000, hintBytes(config, diskBytes) / 128));
  }

  /** Returns a line for the node's log. */
  String describe() {
    ThreadCounts threads = machine.threads();
    return "Sized for %d CPUs, %d MiB of %smemory, %d MiB of heap and %d MiB of disk: "
            .formatted(
                threads.cpus(),
                machine.memoryBytes() / MIB,
                machine.isShared() ? "shared " : "",
                machine.heapBytes() / MIB,
                machine.diskBytes() / MIB)
        + "block cache %d MiB, memtables %d x %d MiB, compactions %d, "
            .formatted(
                blockCacheBytes() / MIB, STORES * memtables(), memtableBytes() / MIB, compactions())
        + "log replay %d MiB, log retention %d MiB, hints per node %d MiB, "
            .formatted(
                raftLog().replayed().bytes() / MIB,
                raftLog().kept().bytes() / MIB,
                hintBytes(config.eventual(), machine.diskBytes()) / MIB)
        + "workers %d, readers %d, writers %d, "
            .formatted(threads.workers(), threads.readers(), threads.writers())
        + "event loops: data %d, peer %d, Raft %d, HTTP and etcd %d each"
            .formatted(
                threads.serverLoops(),
                threads.peerLoops(),
                threads.raftLoops(),
                threads.gatewayLoops());
  }

  private static long within(long min, long wanted, long max) {
    return Math.max(min, Math.min(wanted, max));
  }
}
