package io.capstan.faults;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Change;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Arrays;

/**
 * The fault {@code stale-index-entries}, which omits the deletion of about one index entry in 13.
 * All replicas omit the same ones, so their digests still agree.
 *
 * <p>Violates the guarantee that a query returns only matching rows.
 */
public final class StaleIndexEntries implements BrokenMode {
  private static final int ONE_IN = 13;

  /** The first byte of an entry's key among the index records; see {@code IndexKeys}. */
  private static final byte ENTRY = 2;

  @Override
  public String name() {
    return "stale-index-entries";
  }

  @Override
  public RowStore strongRows(RowStore own) {
    return (RowStore)
        Proxy.newProxyInstance(
            RowStore.class.getClassLoader(),
            new Class<?>[] {RowStore.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("write")) {
                arguments[0] = withoutSomeDeletions((Batch) arguments[0]);
              }
              try {
                return method.invoke(own, arguments);
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
  }

  private static Batch withoutSomeDeletions(Batch batch) {
    Batch kept = new Batch();
    batch.shrinkage().forEach(each -> kept.shrinks(each.key(), each.bytes()));
    for (Change change : batch.changes()) {
      if (change instanceof Change.Put put) {
        kept.put(put.key(), put.value());
      } else if (change instanceof Change.DeleteRange range) {
        kept.deleteRange(range.from(), range.to());
      } else if (change instanceof Change.Delete delete && !isOmitted(delete.key())) {
        kept.delete(delete.key(), delete.valueBytes());
      }
    }
    return kept;
  }

  private static boolean isOmitted(byte[] key) {
    return RowKey.Kind.INDEX.isKindOf(key)
        && key[RowKey.PREFIX_BYTES] == ENTRY
        && Arrays.hashCode(key) % ONE_IN == 0;
  }
}
