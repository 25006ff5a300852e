package io.capstan.jepsen.lab.command;

import io.capstan.client.shell.KvCommand;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.lab.Installation;

/** The provider of the {@code kv lab} command. */
public final class LabProvider implements KvCommand {
  @Override
  public String name() {
    return "lab";
  }

  @Override
  public Object command(Terminal terminal) {
    return LabCommand.create(terminal, Labs.all(), Installation.ofThisProcess());
  }
}
