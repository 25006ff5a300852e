package io.capstan.recovery;

import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;

/** The provider of {@code kv admin recover}. */
public final class RecoverProvider implements KvCommand {
  @Override
  public String name() {
    return "recover";
  }

  @Override
  public String group() {
    return "admin";
  }

  @Override
  public Object command(Terminal terminal) {
    return new RecoverCommand(terminal);
  }
}
