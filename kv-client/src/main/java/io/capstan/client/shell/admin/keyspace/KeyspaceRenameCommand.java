package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.conversion.ConversionCalls;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.conversion.Effect;
import io.capstan.client.shell.admin.conversion.RenameEffects;
import io.capstan.client.shell.admin.conversion.RenamedConsumers;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.limits.Limits;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace rename} command. */
@Command(
    name = "rename",
    description =
        "Gives a keyspace another name, without copying its rows. Applications must then use the"
            + " new name.",
    footer = {
      "%nExamples:",
      "  kv keyspace rename carts baskets --plan",
      "  kv keyspace rename carts baskets --yes"
    })
final class KeyspaceRenameCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Parameters(index = "0", paramLabel = "NAME", description = "The keyspace.")
  private String name = "";

  @Parameters(index = "1", paramLabel = "NEW", description = "Its new name.")
  private String newName = "";

  @Option(names = "--plan", description = "Shows the plan without changing anything.")
  private boolean planOnly;

  @Option(names = "--yes", description = "Confirms the change.")
  private boolean confirmed;

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  private final Terminal terminal;

  KeyspaceRenameCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    Limits.checkKeyspaceName(newName);
    return connection.use(terminal, this::run).code();
  }

  private Exit run(CapstanClient client) {
    ClusterView view = KeyspaceLookup.latest(client);
    if (isRenamed(view)) {
      // Copying the bookmarks again could move a running consumer back.
      terminal.say(
          "if the rename was interrupted, check that consumers followed it: kv consumer list");
      return report(name + " was already renamed to " + newName);
    }
    Keyspace keyspace = KeyspaceText.require(view, name);
    KeyspaceLookup.requireFree(view, newName);
    printPlan(RenameEffects.fetch(client, name, newName));
    if (planOnly) {
      return Exit.OK;
    }
    String consequence = "Applications that use the name \"%s\" will fail".formatted(name);
    if (!confirmed && !Confirmation.given(terminal, consequence, "Continue?")) {
      terminal.say("nothing was changed");
      return Exit.REFUSED;
    }
    ConversionCalls.of(client.admin()).rename(keyspace, newName).join();
    new RenamedConsumers(client, terminal, keyspace, newName).copy();
    return report("renamed " + name + " to " + newName);
  }

  private boolean isRenamed(ClusterView view) {
    return !name.isEmpty()
        && view.keyspace(name).isEmpty()
        && view.keyspace(newName).filter(now -> now.getFormerName().equals(name)).isPresent();
  }

  private Exit report(String text) {
    if (json) {
      JsonWriter.print(
          terminal.out(), fields -> fields.field("renamed", name).field("to", newName));
    } else {
      terminal.out().println(text);
    }
    return Exit.OK;
  }

  private void printPlan(List<Effect> effects) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> {
            fields.field("plan", "rename").field("keyspace", name).field("to", newName);
            Effect.writeJson(fields, effects);
          });
    } else {
      terminal.out().println("Rename " + name + " to " + newName + ":");
      effects.forEach(effect -> terminal.out().println("  " + terminal.advice(effect.text())));
    }
    terminal.out().flush();
  }
}
