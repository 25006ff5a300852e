package io.capstan.server.observability.progress;

import io.capstan.runtime.Ticker;
import io.capstan.v1.LongOperation;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;

/** The long operations that a node is running. Thread-safe. */
public final class LongOperations {
  private final Ticker ticker;
  private final List<Progress> running = new CopyOnWriteArrayList<>();

  public LongOperations(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Lists an operation until the result is closed.
   *
   * @param kind a noun, such as "snapshot"
   * @param subject the object of the operation, such as "shard 2"
   * @param total an estimate, or 0 if the total is unknown
   */
  public Progress begin(String kind, String subject, Unit unit, long total) {
    LongOperation name =
        LongOperation.newBuilder()
            .setKind(kind)
            .setSubject(subject)
            .setUnit(unit.name().toLowerCase(Locale.ROOT))
            .build();
    Progress progress = new Progress(name, ticker, running::remove);
    progress.total(total);
    running.add(progress);
    return progress;
  }

  /** Returns the running operations, oldest first. */
  public List<LongOperation> list() {
    return running.stream().map(Progress::report).toList();
  }
}
