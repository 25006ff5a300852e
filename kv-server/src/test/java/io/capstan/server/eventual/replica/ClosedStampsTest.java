package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cutoffs of tombstone GC, before and after a restart. */
class ClosedStampsTest {
  private static final int KEYSPACE = 2;

  @TempDir private Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private ClosedStamps closed;

  @BeforeEach
  void open() throws IOException {
    closed = ClosedStamps.of(FileOps.system(), directory, nanos::get);
  }

  private void expect(long closedMillis, long purgedMillis) throws IOException {
    for (int i = 0; i < 2; i++) {
      assertEquals(closedMillis, closed.closedMillis(KEYSPACE, 0));
      assertEquals(purgedMillis, closed.purgedMillis(KEYSPACE, 0));
      open();
    }
  }

  @Test
  void releasingARoundRemovesItsCutoff() throws IOException {
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(100));
    closed.close(KEYSPACE, -2, PurgeHorizon.ofAll(70));
    expect(100, 0);
    closed.release(KEYSPACE, 1);
    expect(70, 0);
    closed.release(KEYSPACE, -2);
    expect(0, 0);
  }

  @Test
  void purgedStampsStayClosed() throws IOException {
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(100));
    closed.close(KEYSPACE, 2, PurgeHorizon.ofAll(200));
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    expect(200, 100);
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 200);
    expect(100, 100);
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(50), 0);
    expect(100, 100);
    closed.forget(KEYSPACE);
    expect(0, 0);
    assertEquals(List.of(), closed.known());
  }

  @Test
  void anUndecidedRoundBecomesOverdueEvenAfterARestart() throws IOException {
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(100));
    open();
    assertEquals(List.of(), closed.overdue(Duration.ofSeconds(1)));
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    assertEquals(
        List.of(new ClosedStamps.Overdue(KEYSPACE, 100)), closed.overdue(Duration.ofSeconds(1)));
  }

  @Test
  void cutoffsOfSingleSlicesSurviveARestart() throws IOException {
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(50), 0);
    closed.close(KEYSPACE, 1, PurgeHorizon.of(100, List.of(0, 1)));
    expect(100, 50);
    assertEquals(50, closed.closedMillis(KEYSPACE, 2));
    closed.decided(KEYSPACE, PurgeHorizon.of(100, List.of(0)), 100);
    expect(100, 100);
    assertEquals(50, closed.closedMillis(KEYSPACE, 1), "the decision left this slice out");
  }

  @Test
  void cutoffsOfWholeKeyspacesAreStoredAsRelease2ReadsThem() throws IOException {
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(50), 0);
    closed.unbind();
    closed.close(KEYSPACE, 7, PurgeHorizon.ofAll(100));
    assertEquals(
        List.of("2 purged 50", "2 unbound 50", "2 closed 100 7"),
        Files.readAllLines(directory.resolve("eventual.purges")));
  }
}
