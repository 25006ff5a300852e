package io.capstan.client.shell.bulk.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import io.capstan.client.shell.bulk.load.LoadWindow.Slot;
import io.capstan.client.shell.bulk.mapping.LoadedLine.Rejected;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class LoadWindowTest {
  private static final int RECORDS = 200;
  private static final List<Fate> FATES =
      List.of(Fate.KEPT, Fate.SUPERSEDED, Fate.REJECTED, Fate.EXPIRED);

  /** Compares the window with a linear scan of all records. */
  @ParameterizedTest
  @MethodSource("io.capstan.client.shell.bulk.input.RecordReaderTest#seeds")
  void progressStopsAtTheFirstUnfinishedRecord(long seed) {
    var random = new Random(seed);
    var window = new LoadWindow(LoadProgress.beginningAt(Position.START), outcome -> {});
    var done = new boolean[RECORDS];
    var fates = new Fate[RECORDS];
    Map<Integer, Slot> open = new HashMap<>();
    for (int i = 0; i < RECORDS; i++) {
      fates[i] = random.nextInt(4) == 0 ? Fate.REJECTED : Fate.KEPT;
      var next = new Position(10 * i + 10, i + 2);
      if (fates[i] == Fate.REJECTED) {
        window.addFinished(new Rejected(i + 1, 1, next, "because"), Fate.REJECTED);
        done[i] = true;
      } else {
        open.put(
            i,
            window.add(new RowToPut(i + 1, 1, next, new byte[1], new byte[1], Optional.empty())));
      }
      assertEquals(expected(done, fates), window.progress(), () -> "seed " + seed);
    }
    List<Integer> order = new ArrayList<>(open.keySet());
    Collections.shuffle(order, random);
    for (int i : order) {
      fates[i] = FATES.get(random.nextInt(FATES.size()));
      done[i] = true;
      window.settle(Objects.requireNonNull(open.get(i)), fates[i]);
      assertEquals(expected(done, fates), window.progress(), () -> "seed " + seed);
    }
    assertEquals(0, window.size());
  }

  private static LoadProgress expected(boolean[] done, Fate[] fates) {
    int first = 0;
    int bad = 0;
    int superseded = 0;
    while (first < RECORDS && done[first]) {
      bad += fates[first] == Fate.REJECTED ? 1 : 0;
      superseded += fates[first] == Fate.SUPERSEDED ? 1 : 0;
      first++;
    }
    return new LoadProgress(new Position(10L * first, first + 1), first - bad, superseded, bad);
  }
}
