package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.Value;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * The rows that a release stored in one keyspace.
 *
 * @param digest the number of permanent rows, and the SHA-256 of their keys, values and versions
 * @param expiring the rows with a TTL or a lease. The digest omits them, so that it stays valid
 *     after they have expired
 */
record StoredRows(String keyspace, String digest, List<Expiring> expiring) {
  private static final int BATCH = 500;

  /**
   * A row that disappears at a known time.
   *
   * @param leased true if the row ends with its lease, and has no expiry time of its own
   */
  record Expiring(String key, String value, String version, Instant end, boolean leased) {
    /** Asserts that the row is unchanged before its end, and absent afterwards. */
    void assertIn(Keyspace rows) {
      Optional<Value> found = read(rows);
      if (found.isPresent()) {
        assertEquals(version, hex(found.get().version()), key);
        assertEquals(leased ? Optional.empty() : Optional.of(end), found.get().expiresAt(), key);
      }
    }

    /**
     * Asserts the same after a restore. A restore omits leased rows and assigns new versions. It
     * writes the remaining TTL, so the expiry moves by the latency of that write.
     */
    void assertRestoredIn(Keyspace rows) {
      if (leased) {
        assertEquals(Optional.empty(), rows.get(bytes(key)).value(), key);
        return;
      }
      Optional<Value> found = read(rows);
      if (found.isPresent()) {
        Duration shift = Duration.between(end, found.get().expiresAt().orElseThrow()).abs();
        assertTrue(shift.compareTo(Lab.TIMEOUT) < 0, () -> key + ": the expiry moved by " + shift);
      }
    }

    private Optional<Value> read(Keyspace rows) {
      Optional<Value> found = rows.get(bytes(key)).value();
      if (Instant.now().isAfter(end)) {
        Lab.AWAIT.until(
            () -> key + " has expired", Lab.TIMEOUT, () -> rows.get(bytes(key)).value().isEmpty());
        return Optional.empty();
      }
      assertEquals(Optional.of(value), found.map(row -> text(row.bytes())), key);
      return found;
    }
  }

  StoredRows(String keyspace, String digest, Expiring... expiring) {
    this(keyspace, digest, List.of(expiring));
  }

  /** Asserts that scans and gets return exactly the stored rows. */
  void assertIn(Keyspace rows, String where) {
    assertEquals(digest, digest(rows), keyspace + " " + where);
    expiring.forEach(row -> row.assertIn(rows));
  }

  void assertIn(CapstanClient client) {
    assertIn(client.keyspace(keyspace), "with default options");
  }

  /** Scans the keyspace and returns its rows, except those that are known to expire. */
  List<Row> permanent(Keyspace rows) {
    List<String> omitted = expiring.stream().map(Expiring::key).toList();
    List<Row> found = new ArrayList<>();
    for (Iterator<Row> scan = rows.scan(ScanRange.all()); scan.hasNext(); ) {
      Row row = scan.next();
      if (!omitted.contains(text(row.key()))) {
        found.add(row);
      }
    }
    return found;
  }

  private String digest(Keyspace rows) {
    List<byte[]> keys = permanent(rows).stream().map(Row::key).toList();
    MessageDigest sha256 = sha256();
    for (int from = 0; from < keys.size(); from += BATCH) {
      List<byte[]> some = keys.subList(from, Math.min(keys.size(), from + BATCH));
      List<Optional<Value>> values = rows.batchGet(some).value();
      for (int i = 0; i < some.size(); i++) {
        sha256.update(bytes(line(some.get(i), values.get(i).orElseThrow())));
      }
    }
    return keys.size() + " " + hex(sha256.digest());
  }

  private static String line(byte[] key, Value value) {
    String expiry = value.expiresAt().map(Instant::toString).orElse("-");
    return String.join("\t", text(key), text(value.bytes()), hex(value.version()), expiry) + "\n";
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK provides SHA-256", e);
    }
  }

  /** Returns the value of a row that must exist. */
  static String value(Keyspace rows, String key) {
    return text(rows.get(bytes(key)).value().orElseThrow().bytes());
  }

  static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }

  static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
