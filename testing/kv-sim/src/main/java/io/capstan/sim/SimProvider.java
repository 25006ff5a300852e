package io.capstan.sim;

import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;

/** The provider of {@code kv sim}. */
public final class SimProvider implements KvCommand {
  @Override
  public String name() {
    return "sim";
  }

  @Override
  public Object command(Terminal terminal) {
    return new SimCommand(terminal);
  }
}
