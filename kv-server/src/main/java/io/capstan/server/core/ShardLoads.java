package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.LoadRecord;
import io.capstan.log.v1.LoadStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.v1.LoadPosition;
import io.capstan.version.LogVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * A shard's replicated record of the latest load of each keyspace (decision 035). Any step may be
 * repeated or delayed. Confined to the apply thread.
 */
public final class ShardLoads {
  private final Map<Integer, LoadRecord> records = new TreeMap<>();

  void restore(AppliedRecord applied) {
    applied.getLoadsList().forEach(load -> records.put(load.getKeyspaceIncarnation(), load));
  }

  void save(AppliedRecord.Builder applied) {
    if (!records.isEmpty()) {
      applied.addAllLoads(records.values());
    }
  }

  void drop(int keyspace) {
    records.remove(keyspace);
  }

  /** Returns, for each keyspace, the id up to which loads accept no more files. */
  public Map<Integer, Long> ended() {
    Map<Integer, Long> ended = new HashMap<>();
    records.forEach((keyspace, load) -> ended.put(keyspace, load.getId() - (isOpen(load) ? 1 : 0)));
    return ended;
  }

  /**
   * Advances a load if the step's file continues it. Called before the step's entry is applied.
   *
   * @return true if the caller must ingest the file
   */
  boolean accept(LoadStep step) {
    LoadRecord load = records.get(step.getFile().getKeyspaceIncarnation());
    LoadStep.Ingest file = step.getIngest();
    if (load == null
        || load.getId() != step.getFile().getLoad()
        || !isOpen(load)
        || !continues(load.getPosition(), file)) {
      return false;
    }
    LoadPosition before = load.getPosition();
    var after =
        before.toBuilder()
            .setLastKey(file.getLastKey())
            .setRows(before.getRows() + file.getRows())
            .setBytes(before.getBytes() + file.getBytes());
    records.put(load.getKeyspaceIncarnation(), load.toBuilder().setPosition(after).build());
    return true;
  }

  private static boolean isOpen(LoadRecord load) {
    return load.hasPosition() && !load.getPosition().getComplete();
  }

  private static boolean continues(LoadPosition position, LoadStep.Ingest file) {
    return file.getVersion().equals(position.getVersion())
        && file.getAfter().equals(position.getLastKey())
        && ByteString.unsignedLexicographicalComparator()
                .compare(file.getAfter(), file.getFirstKey())
            < 0;
  }

  /** Applies a step, and returns the position of its load if the shard still records it. */
  WriteOutcome apply(LoadStep step, LogVersion at, ShardTime time) {
    int keyspace = step.getFile().getKeyspaceIncarnation();
    long id = step.getFile().getLoad();
    LoadRecord load = records.getOrDefault(keyspace, LoadRecord.getDefaultInstance());
    if ((step.hasBegin() && id > load.getId()) || (step.hasEnd() && id >= load.getId())) {
      var next = LoadRecord.newBuilder().setKeyspaceIncarnation(keyspace).setId(id);
      if (step.hasBegin()) {
        next.getPositionBuilder()
            .setVersion(ByteString.copyFrom(at.toBytes()))
            .setTimeOffsetMillis(time.offsetMillis());
      } else if (id == load.getId()) {
        next.getPositionBuilder().setComplete(true).setRows(load.getPosition().getRows());
      }
      load = next.build();
      records.put(keyspace, load);
    }
    return load.getId() == id && load.hasPosition()
        ? Outcomes.DONE.toBuilder().setLoad(load.getPosition()).build()
        : Outcomes.DONE;
  }
}
