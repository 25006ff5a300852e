package io.capstan.client.shell.bulk.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.TemporaryFile;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LoadJournalTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(ints = {25, 100, 10_000})
  void theCountOfStoredKeysDoesNotDependOnMemory(int keysMax) throws IOException {
    var random = new Random(keysMax);
    Map<Long, Fate> last = new HashMap<>();
    try (var outcomes = new OutcomeFile(TemporaryFile.open())) {
      for (int i = 0; i < 5000; i++) {
        long key = random.nextInt(2000);
        Fate fate = List.of(Fate.values()).get(random.nextInt(Fate.values().length));
        outcomes.append(outcome(key, i, fate));
        if (fate.isLoaded()) {
          last.put(key, fate);
        }
      }
      assertEquals(
          Collections.frequency(last.values(), Fate.KEPT),
          new StoredKeys(keysMax, () -> false).count(outcomes));
    }
  }

  @Test
  void outcomesBeyondTheCheckpointAreDiscardedOnResuming() throws IOException {
    var checkpoint = new CheckpointFile(directory.resolve("checkpoint"));
    LoadProgress nothing = LoadProgress.beginningAt(Position.START);
    try (var journal = new LoadJournal(checkpoint, Position.START, nothing)) {
      for (int key = 1; key <= 3; key++) {
        journal.append(outcome(key, 10 * key, Fate.KEPT));
      }
      journal.sync();
    }
    try (var journal =
        new LoadJournal(
            checkpoint, Position.START, nothing.after(new Position(10, 2), Fate.KEPT))) {
      journal.append(outcome(2, 20, Fate.EXPIRED));
      assertEquals(Optional.of(new LoadJournal.Counts(1, 1, 0)), journal.counts(() -> false));
    }
  }

  private static Outcome outcome(long key, int end, Fate fate) {
    return new Outcome(new Outcome.KeyHash(key, 0), end, fate);
  }
}
