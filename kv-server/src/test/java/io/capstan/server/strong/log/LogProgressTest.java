package io.capstan.server.strong.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.protocol.StageText;
import io.capstan.server.observability.stages.Breakdown;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LogProgressTest {
  private static final long MILLI = 1_000_000;

  private long now;
  private final Map<String, Long> matched = new HashMap<>(Map.of("n2", 0L, "n3", 0L));
  private final LogProgress log = new LogProgress(() -> now);

  LogProgressTest() {
    log.setFollowers(index ->
        matched.keySet().stream().filter(node -> matched.getOrDefault(node, 0L) < index).toList());
    log.applied(0);
  }

  @Test
  void aWriteThatQueuesBehindASlowSyncWaitsForTheDisk() {
    for (long index = 1; index <= 2; index++) {
      long entry = index;
      log.appended(entry);
      after(1, () -> acknowledge("n2", entry));
      after(49, () -> log.synced(entry));
      after(1, () -> log.applied(entry));
      now += 2 * MILLI;
    }

    assertEquals("log sync 90.0 ms, queue 4.0 ms, apply 2.0 ms", since(10));
  }

  @Test
  void replicationNamesTheFollowersThatTheMajorityWaitedFor() {
    matched.putAll(Map.of("n4", 0L, "n5", 0L));
    log.appended(1);
    after(2, () -> log.synced(1));
    matched.put("n4", 1L);
    after(40, () -> acknowledge("n3", 1));
    after(1, () -> log.applied(1));

    assertEquals("replication 40.0 ms (n2, n3, n5), log sync 2.0 ms, apply 1.0 ms", since(0));
  }

  @Test
  void anEntryThatNeverCommitsNamesTheFollowersAndDoesNotAffectTheNextTerm() {
    log.appended(1);
    after(1, () -> log.synced(1));
    after(900, log::steppedDown);
    assertEquals("replication 900.0 ms (n2, n3), log sync 1.0 ms", since(0));

    after(5, () -> log.appended(1));
    now += 7 * MILLI;
    assertEquals("log sync 7.0 ms, queue 5.0 ms", since(901));
  }

  @Test
  void aLoneReplicaNeverWaitsForReplication() {
    matched.clear();
    log.appended(1);
    after(3, () -> log.synced(1));
    after(2, () -> log.applied(1));

    assertEquals("log sync 3.0 ms, apply 2.0 ms", since(0));
  }

  private void acknowledge(String follower, long index) {
    matched.put(follower, index);
    log.replicated(index, follower);
  }

  private void after(long millis, Runnable event) {
    now += millis * MILLI;
    event.run();
  }

  private String since(long millis) {
    Breakdown time = new Breakdown();
    log.explain(millis * MILLI, now, time);
    return StageText.of(time.stages());
  }
}
