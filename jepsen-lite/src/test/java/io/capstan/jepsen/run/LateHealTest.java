package io.capstan.jepsen.run;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs whose only fault heals late. Their clock jumps, so that they need not wait. */
@Timeout(60)
class LateHealTest {
  private static final String LONGER = "the faults took longer than planned: the load lasts for ";
  private static final int HEALING_SECONDS = 20;

  private final FakeStore store = new FakeStore();
  private final AtomicLong skippedNanos = new AtomicLong();
  private final Recorder recorder = new Recorder(() -> System.nanoTime() + skippedNanos.get());
  private final List<Long> announcedSeconds = new CopyOnWriteArrayList<>();

  private void onProgress(String line) {
    if (line.startsWith("kill healed")) {
      skippedNanos.addAndGet(SECONDS.toNanos(HEALING_SECONDS));
    } else if (line.startsWith(LONGER)) {
      announcedSeconds.add(Long.parseLong(line.replaceAll("\\D", "")));
      skippedNanos.addAndGet(SECONDS.toNanos(10));
    }
  }

  /** Executes a plan of the given length, and returns the effective plan. */
  private Plan execute(int seconds) {
    Plan.Step kill = new Plan.Step("kill", Duration.ZERO, Duration.ofMillis(500), List.of("n2"));
    Duration length = Duration.ofSeconds(seconds);
    Plan plan =
        new Plan("fake", "proxy", "register", List.of(), 3, 4, 400, length, 1, List.of(kill));
    Faults faults = new Faults(new FakeNetwork(), store, recorder::nanos, Randoms.seeded(1));
    Run run =
        new Run(
            plan,
            store,
            Workloads.named("register"),
            store.lanes(),
            new Nemesis(faults, store, recorder::nanos, this::onProgress),
            new Sufficiency(1, 0, 1),
            recorder,
            this::onProgress);
    var unused = run.execute(/* warmsUp= */ false, /* needsVerdict= */ false, () -> false);
    return run.effectivePlan();
  }

  @Test
  void aRunKeepsItsQuietEndAndAnnouncesIt() {
    long seconds = execute(11).length().toSeconds();
    assertTrue(seconds > HEALING_SECONDS + 10, () -> seconds + " s");
    assertEquals(List.of(seconds), announcedSeconds);
  }

  @Test
  void aRunWithoutAQuietEndAnnouncesThatItIsLonger() {
    assertEquals(Duration.ofSeconds(5), execute(5).length());
    assertEquals(1, announcedSeconds.size());
    assertTrue(announcedSeconds.get(0) >= HEALING_SECONDS, announcedSeconds::toString);
  }
}
