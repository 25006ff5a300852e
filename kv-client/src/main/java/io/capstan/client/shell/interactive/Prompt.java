package io.capstan.client.shell.interactive;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.data.SessionStore;
import io.capstan.v1.Level;
import java.util.Optional;

/** The shell prompt: {@code capstan(KEYSPACE @LEVEL*)> }. */
final class Prompt {
  private static final String SESSION = "*";

  private Prompt() {}

  /** Returns the prompt, with the effective read level if known and a star if in a session. */
  static String of(
      ShellSettings settings, Optional<ClusterView> view, Optional<SessionStore> session) {
    return "capstan("
        + settings.keyspace()
        + " @"
        + level(settings, view)
        + (session.isPresent() ? SESSION : "")
        + ")> ";
  }

  /** Returns the prompt of a transaction, whose reads ignore the level and the session. */
  static String inTransaction(ShellSettings settings, boolean failed) {
    return "capstan(%s %s)> "
        .formatted(settings.keyspace(), failed ? "failed transaction" : "transaction");
  }

  private static String level(ShellSettings settings, Optional<ClusterView> view) {
    if (!settings.level().equals(ShellSettings.KEYSPACE_LEVEL)) {
      return settings.level();
    }
    return view.flatMap(cluster -> cluster.keyspace(settings.keyspace()))
        .map(keyspace -> name(keyspace.getOptions().getDefaultLevel()))
        .orElse("default");
  }

  private static String name(Level level) {
    return level == Level.LEVEL_UNSPECIFIED ? "session" : Explanation.name(level);
  }
}
