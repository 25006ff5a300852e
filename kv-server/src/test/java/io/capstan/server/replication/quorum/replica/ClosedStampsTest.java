package io.capstan.server.replication.quorum.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Up to when rows are closed, before and after a restart. */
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
      assertEquals(closedMillis, closed.closedMillis(KEYSPACE));
      assertEquals(purgedMillis, closed.purgedMillis(KEYSPACE));
      open();
    }
  }

  @Test
  void aRoundThatComesToNothingOpensTheRowsAgain() throws IOException {
    closed.close(KEYSPACE, 1, 100);
    closed.close(KEYSPACE, -2, 70);
    expect(100, 0);
    closed.release(KEYSPACE, 1);
    expect(70, 0);
    closed.release(KEYSPACE, -2);
    expect(0, 0);
  }

  @Test
  void whatIsPurgedStaysClosed() throws IOException {
    closed.close(KEYSPACE, 1, 100);
    closed.close(KEYSPACE, 2, 200);
    closed.decided(KEYSPACE, 100, 0);
    expect(200, 100);
    closed.decided(KEYSPACE, 100, 200);
    expect(100, 100);
    closed.decided(KEYSPACE, 50, 0);
    expect(100, 100);
    closed.forget(KEYSPACE);
    expect(0, 0);
    assertEquals(List.of(), closed.known());
  }

  @Test
  void aRoundWithoutOutcomeIsFoundAfterAWhileAlsoAfterARestart() throws IOException {
    closed.close(KEYSPACE, 1, 100);
    open();
    assertEquals(List.of(), closed.overdue(Duration.ofSeconds(1)));
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    assertEquals(
        List.of(new ClosedStamps.Overdue(KEYSPACE, 100)), closed.overdue(Duration.ofSeconds(1)));
  }
}
