package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class LedgerTest {
  private final Map<String, byte[]> stored = new HashMap<>();
  private final Ledger ledger = new Ledger(this::put, 3);
  private CompletionStage<?> response = CompletableFuture.completedFuture(true);

  private CompletionStage<?> put(byte[] key, byte[] value) {
    stored.put(new String(key, UTF_8), value);
    return response;
  }

  private void write(String key, long version) {
    var unused = ledger.write(key, version);
  }

  private List<String> lostIfRowHas(long version) {
    return ledger.lost(Map.of("a", Long.toString(version).getBytes(UTF_8)));
  }

  @Test
  void aStoreThatKeepsEveryWriteHasLostNothing() {
    write("a", 1);
    write("a", 2);
    write("b", 1);
    stored.put("unrelated", "text".getBytes(UTF_8));
    assertEquals(List.of(), ledger.lost(stored));
    assertEquals(3, ledger.acknowledged());
  }

  @Test
  void anAbsentOrOlderRowIsLost() {
    write("a", 1);
    write("a", 2);
    assertEquals(List.of("a has 0, acknowledged 2 of 2"), ledger.lost(Map.of()));
    assertEquals(List.of("a has 1, acknowledged 2 of 2"), lostIfRowHas(1));
  }

  @Test
  void aCorruptRowIsLostAndDoesNotHideOthers() {
    write("a", 1);
    write("b", 1);
    assertEquals(
        List.of("a has a corrupt value, acknowledged 1 of 1", "b has 0, acknowledged 1 of 1"),
        ledger.lost(Map.of("a", "1x".getBytes(UTF_8))));
  }

  @Test
  void aFailedWriteMayTakeEffectButAnUnsentOneMayNot() {
    write("a", 1);
    response = CompletableFuture.failedFuture(new IllegalStateException("timeout"));
    write("a", 2);
    write("b", 1);
    assertEquals(1, ledger.acknowledged());
    assertEquals(List.of(), lostIfRowHas(1));
    assertEquals(List.of(), lostIfRowHas(2));
    assertEquals(List.of("a has 3, acknowledged 1 of 2"), lostIfRowHas(3));
  }
}
