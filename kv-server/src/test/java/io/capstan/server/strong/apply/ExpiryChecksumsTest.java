package io.capstan.server.strong.apply;

import static io.capstan.server.core.Commands.text;
import static io.capstan.server.strong.apply.ExpiryChecksums.BLOCKS_MAX;
import static io.capstan.server.strong.apply.ExpiryChecksums.BUCKETS_PER_BLOCK;
import static io.capstan.server.strong.apply.ExpiryChecksums.BUCKET_MILLIS;
import static io.capstan.server.strong.apply.ExpiryChecksums.VERIFIED_MAX;
import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpiryChecksumsTest {
  private final RowStore store = new MemoryRowStore();
  private final Map<String, StoredRow> rows = new HashMap<>();
  private ExpiryChecksums checksums = new ExpiryChecksums(KEYS);

  @Test
  void aVerifiedRowHasTheMeanSizeOfItsBucket() {
    put("a", 10, 100);
    put("b", 11, 9000);
    put("b", 11, 300);
    put("moved", 12, 5000);
    put("moved", BUCKET_MILLIS, 7);
    assertEquals(Optional.of(new StoredRow(10, 200)), verify("a", 10));
    assertEquals(Optional.of(new StoredRow(11, 200)), verify("b", 11));
    assertEquals(Optional.of(new StoredRow(BUCKET_MILLIS, 7)), verify("moved", BUCKET_MILLIS));
  }

  @Test
  void replacingARowWithdrawsItsVerification() {
    put("a", 10, 1);
    put("b", 11, 1);
    assertTrue(verify("a", 10).isPresent());
    put("b", 0, 1);
    storeEntry("b", 11);
    assertFalse(verify("b", 11).isPresent());
  }

  @Test
  void aForgottenKeyspaceHasNoVerifiedRows() {
    put("a", 10, 1);
    put("b", BUCKET_MILLIS, 1);
    assertTrue(verify("a", 10).isPresent());
    checksums.forget(KEYSPACE);
    assertFalse(verify("a", 10).isPresent());
    assertFalse(verify("b", BUCKET_MILLIS).isPresent());
  }

  @Test
  void theLatestBucketsAreDroppedWhenThereAreTooMany() {
    long blockMillis = BUCKET_MILLIS * BUCKETS_PER_BLOCK;
    for (int i = BLOCKS_MAX + 1; i > 0; i--) {
      put("k" + i, i * blockMillis, 1);
    }
    assertTrue(verify("k" + BLOCKS_MAX, BLOCKS_MAX * blockMillis).isPresent());
    assertFalse(verify("k" + (BLOCKS_MAX + 1), (BLOCKS_MAX + 1) * blockMillis).isPresent());
  }

  @Test
  void aHugeBucketIsNotVerified() {
    for (int i = 0; i <= VERIFIED_MAX; i++) {
      put("k" + i, 10, 1);
    }
    assertFalse(verify("k0", 10).isPresent());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void onlyEntriesThatMatchTheirRowsAreVerified(long seed) {
    Random random = new Random(seed);
    int verified = 0;
    for (int step = 0; step < 20_000; step++) {
      String key = "k" + random.nextInt(6);
      long millis = (1 + random.nextInt(8)) * 100L;
      int choice = random.nextInt(100);
      if (choice < 50) {
        put(key, choice < 10 ? 0 : millis, 1);
      } else if (choice == 50) {
        checksums = new ExpiryChecksums(KEYS);
      } else if (choice < 53) {
        storeEntry(key, millis); // It is usually wrong.
      } else if (store.get(entry(key, millis)) != null && verify(key, millis).isPresent()) {
        assertEquals(millis, rows.get(key).expiryMillis(), "seed " + seed);
        verified++;
      }
    }
    assertTrue(verified > 50, verified + " entries were verified with seed " + seed);
  }

  private void put(String key, long expiryMillis, int bytes) {
    StoredRow old = rows.remove(key);
    if (old != null) {
      checksums.remove(KEYSPACE, entry(key, old.expiryMillis()), old);
      store.write(new RowStore.Batch().delete(entry(key, old.expiryMillis())));
    }
    if (expiryMillis != 0) {
      rows.put(key, new StoredRow(expiryMillis, bytes));
      checksums.add(KEYSPACE, entry(key, expiryMillis), rows.get(key));
      storeEntry(key, expiryMillis);
    }
  }

  private void storeEntry(String key, long expiryMillis) {
    store.write(new RowStore.Batch().put(entry(key, expiryMillis), new byte[0]));
  }

  private Optional<StoredRow> verify(String key, long expiryMillis) {
    return checksums.verify(store, KEYS.expiry(KEYSPACE, expiryMillis, text(key)));
  }

  private static byte[] entry(String key, long expiryMillis) {
    return KEYS.expiry(KEYSPACE, expiryMillis, text(key)).toBytes();
  }
}
