package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.eventual.quorum.InFlightRuns.Run;
import io.capstan.server.storage.files.ManualScheduler;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InFlightRunsTest {
  private final ManualScheduler timers = new ManualScheduler();
  private final InFlightRuns runs = new InFlightRuns(() -> 7L, timers);
  private final List<String> swept = new ArrayList<>();
  private final Set<Run> ended = new HashSet<>();

  @AfterEach
  void stop() {
    timers.shutdownNow();
  }

  /** Returns a run that records each sweep and then executes {@code work}. */
  private Run run(String name, Runnable work) {
    return new Run() {
      @Override
      public boolean hasEnded() {
        return ended.contains(this);
      }

      @Override
      public void sweep(long nowNanos) {
        swept.add(name + " at " + nowNanos);
        work.run();
      }
    };
  }

  private Run run(String name) {
    return run(name, () -> {});
  }

  private List<String> sweptNext() {
    swept.clear();
    timers.tick();
    return List.copyOf(swept);
  }

  @Test
  void sweepsAreScheduledOnlyWhileRunsAreInFlight() {
    assertEquals(0, timers.waiting());
    Run first = run("first");
    runs.add(first);
    Run second = run("second");
    runs.add(second);
    assertEquals(1, timers.waiting());
    assertEquals(List.of("first at 7", "second at 7"), sweptNext());
    ended.add(first);
    assertEquals(List.of("second at 7"), sweptNext());
    ended.add(second);
    assertEquals(List.of(), sweptNext());
    assertEquals(0, timers.waiting());

    runs.add(run("third"));
    assertEquals(List.of("third at 7"), sweptNext());
  }

  @Test
  void aRunThatIsAddedDuringTheLastSweepOfAnotherIsNotForgotten() {
    Run[] last = new Run[1];
    last[0] =
        run(
            "last",
            () -> {
              ended.add(last[0]);
              runs.add(run("next"));
            });
    runs.add(last[0]);
    assertEquals("last at 7", sweptNext().get(0));
    assertEquals(List.of("next at 7"), sweptNext());
    assertEquals(List.of("next at 7"), sweptNext());
  }

  @Test
  void aFailingRunDoesNotBlockOthers() {
    runs.add(
        run(
            "failing",
            () -> {
              throw new IllegalStateException("a test's failure");
            }));
    runs.add(run("other"));
    assertEquals(List.of("failing at 7", "other at 7"), sweptNext());
    assertEquals(List.of("failing at 7", "other at 7"), sweptNext());
  }

  @Test
  void nothingIsSweptAfterClose() {
    runs.add(run("late"));
    runs.close();
    assertEquals(List.of(), sweptNext());
    assertEquals(0, timers.waiting());
  }

  @Test
  void addingARunAfterTimerShutdownDoesNotThrow() {
    timers.shutdownNow();
    runs.add(run("late"));
    runs.add(run("later"));
    assertEquals(List.of(), sweptNext());
  }
}
