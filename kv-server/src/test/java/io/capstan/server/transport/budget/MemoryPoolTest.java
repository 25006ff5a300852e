package io.capstan.server.transport.budget;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryPoolTest {
  private static final int LIMIT = 64 << 20;

  @ParameterizedTest
  @ValueSource(ints = {16 << 10, 1 << 20})
  void responsesThatCanWaitLeaveAQuarterOfThePoolToReads(int pageBytes) {
    var pool = new MemoryPool("responses", LIMIT, /* heapWeight= */ 0, () -> {});
    while (pool.new Share().hasRoomWithHeadroom(pageBytes)) {
      pool.new Share().add(pageBytes);
    }

    assertTrue(pool.used() > LIMIT / 10 * 7, "large pages wait no sooner than small ones");
    assertFalse(pool.used() > LIMIT / 4 * 3);
    assertTrue(pool.new Share().hasRoom(4 << 20, 4 << 20));
  }
}
