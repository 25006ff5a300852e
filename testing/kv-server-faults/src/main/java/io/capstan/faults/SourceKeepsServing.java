package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.server.strong.migration.ShardWriter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The fault {@code source-keeps-serving}, which makes the source of a split or merge serve the
 * migrated keys until it deletes them. The freeze is postponed until just before the release.
 *
 * <p>Violates the rule that at most one shard serves a slice (sharding.md R12). Writes that reach
 * the source after the last copy are acknowledged and then lost.
 */
public final class SourceKeepsServing implements BrokenMode {
  @Override
  public String name() {
    return "source-keeps-serving";
  }

  @Override
  public ShardWriter migrationSteps(ShardWriter own) {
    Map<Long, Command> postponed = new ConcurrentHashMap<>();
    return (shard, command) -> {
      MigrationStep step = command.getMigration();
      if (step.hasFreeze()) {
        postponed.put(step.getMigration(), command);
        // Repeating the attempt's thaw succeeds and changes nothing.
        return own.write(
            shard, command.toBuilder().setMigration(step.toBuilder().setThaw(true)).build());
      }
      Command freeze = step.hasRelease() ? postponed.remove(step.getMigration()) : null;
      return freeze == null
          ? own.write(shard, command)
          : own.write(shard, freeze).thenCompose(frozen -> own.write(shard, command));
    };
  }
}
