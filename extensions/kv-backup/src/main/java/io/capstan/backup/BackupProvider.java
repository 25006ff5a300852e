package io.capstan.backup;

import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;

/** The provider of {@code kv backup}. */
public final class BackupProvider implements KvCommand {
  @Override
  public String name() {
    return "backup";
  }

  @Override
  public Object command(Terminal terminal) {
    return BackupCommand.create(terminal);
  }
}
