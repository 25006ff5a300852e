package io.capstan.jepsen.demo;

import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;

/** The provider of the {@code kv demo} command. */
public final class DemoProvider implements KvCommand {
  @Override
  public String name() {
    return "demo";
  }

  @Override
  public Object command(Terminal terminal) {
    return new DemoCommand(terminal);
  }
}
