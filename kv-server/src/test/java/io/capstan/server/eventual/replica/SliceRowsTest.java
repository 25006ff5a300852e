package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Pages that merge all slices of a RocksDB store. */
class SliceRowsTest {
  private static final List<Integer> SLICES = IntStream.range(0, 256).boxed().toList();

  private RowStore store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.EVENTUAL);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aPageCopiesOnlyItsOwnValues() {
    SLICES.forEach(slice -> put(slice, slice, 64 << 10));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    RowPage page = new SliceRows(store).page(request(ScanOrder.FORWARD, 1));

    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertEquals(1, page.rows().size());
    assertTrue(allocated < 8 << 20, allocated + " bytes for one row of 64 KiB");
  }

  @ParameterizedTest
  @EnumSource(ScanOrder.class)
  void pagesOfMixedSizesReturnEveryRowInOrder(ScanOrder order) {
    RandomGenerator random = Randoms.seeded(1);
    int[] sizes = {0, 10, 5_000, 20_000};
    List<RowPage.Entry> expected = new ArrayList<>();
    for (int key = 0; key < 300; key++) {
      expected.add(put(random.nextInt(8), key, sizes[random.nextInt(sizes.length)]));
    }
    expected.sort(Comparator.comparing(RowPage.Entry::key, order.comparator()));

    PageRequest first = request(order, 70);
    RowPage page = new SliceRows(store).page(first);
    List<RowPage.Entry> found = new ArrayList<>(page.rows());
    while (page.next() != null) {
      page = new SliceRows(store).page(first.from(page.next(), 70));
      found.addAll(page.rows());
    }

    assertEquals(expected, found);
  }

  private RowPage.Entry put(int slice, int number, int bytes) {
    ByteString key = ByteString.copyFromUtf8("k" + number);
    Row row =
        Row.of(
            new Stamp(HybridTime.ofMillis(1), 0, 0, number), ByteString.copyFrom(new byte[bytes]));
    byte[] diskKey = new ReplicaKey(1, slice, key).toBytes();
    store.write(new RowStore.Batch().put(diskKey, RowCodec.encode(diskKey, row)));
    return new RowPage.Entry(key, row);
  }

  private static PageRequest request(ScanOrder order, int rows) {
    return new PageRequest(
        1,
        SLICES,
        ByteString.EMPTY,
        ByteString.EMPTY,
        ByteString.EMPTY,
        order,
        rows,
        1 << 20,
        false);
  }
}
