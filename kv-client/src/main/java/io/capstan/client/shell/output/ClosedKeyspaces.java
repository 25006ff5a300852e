package io.capstan.client.shell.output;

import io.capstan.client.shell.Terminal;
import io.capstan.protocol.SizeLimits;
import io.capstan.v1.Keyspace;
import java.util.Collection;

/** The warnings about keyspaces that a restore has closed, or that are over their size limit. */
public final class ClosedKeyspaces {
  private ClosedKeyspaces() {}

  public static void warn(Terminal terminal, Collection<Keyspace> keyspaces) {
    for (Keyspace keyspace : keyspaces) {
      if (keyspace.hasLoad()) {
        terminal.warn(
            "keyspace \"%s\" is closed while it is restored from %s; if kv backup restore was interrupted, run it again, or undo it with: kv keyspace drop %s"
                .formatted(keyspace.getName(), keyspace.getLoad().getSource(), keyspace.getName()));
      } else if (keyspace.getReplacingEpoch() != 0) {
        terminal.warn(
            "keyspace \"%s\" was replaced, and is closed until every shard has a leader and has dropped its old rows"
                .formatted(keyspace.getName()));
      } else if (keyspace.getOverLimit()) {
        terminal.warn(SizeLimits.describe(keyspace));
      }
    }
  }
}
