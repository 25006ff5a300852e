package io.capstan.server.core.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReservationQueueTest {
  private final ReservationQueue<String> queue = new ReservationQueue<>();

  @Test
  void theOldestWaiterGoesFirst() {
    assertTrue(add("holder", "A", 0));
    assertFalse(add("young", "A", 1));
    assertFalse(add("old", "A", 2));

    assertEquals(List.of("old"), queue.remove("holder"));
    assertEquals(List.of("young"), queue.remove("old"));
    assertEquals(List.of(), queue.remove("young"));
    assertTrue(queue.isEmpty());
  }

  @Test
  void readersShareAKey() {
    assertTrue(add("writer", "A", 0));
    assertFalse(add("first", "aB", 0));
    assertFalse(add("second", "aC", 0));

    assertEquals(List.of("first", "second"), queue.remove("writer"));
  }

  @Test
  void aWaiterLeavesItsFreeKeysToOthersUntilItStarves() {
    assertTrue(add("holder", "A", 0));
    assertFalse(add("wide", "AB", 0));
    for (int i = 0; i < ReservationQueue.OVERTAKES_MAX; i++) {
      assertTrue(add("narrow", "B", 0));
      assertEquals(List.of(), queue.remove("narrow"));
    }

    assertFalse(add("narrow", "B", 0));
    assertEquals(List.of("narrow"), queue.remove("wide"));
  }

  /** Queues a request for one key per letter. Capitals are exclusive. */
  private boolean add(String name, String keys, long age) {
    Map<Claim.Key, Claim.Mode> modes = new HashMap<>();
    keys.chars()
        .forEach(letter ->
            modes.put(
                new Claim.Key(
                    1, ByteString.copyFromUtf8(Character.toString(Character.toLowerCase(letter)))),
                Character.isUpperCase(letter) ? Claim.Mode.EXCLUSIVE : Claim.Mode.SHARED));
    return queue.add(name, new Claim(modes, List.of()), 0, age);
  }
}
