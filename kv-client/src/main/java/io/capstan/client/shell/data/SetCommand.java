package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv set} commands, which read and change CRDT sets. */
@Command(
    name = "set",
    description = "Adds, removes and reads the elements of a set, in a keyspace with siblings.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv keyspace create carts --mode eventual --siblings",
      "  kv set add tags:ann vip -k carts",
      "  kv set get tags:ann -k carts",
      "%nAn addition wins over a concurrent removal. To write the value of a row, use kv put."
    })
public final class SetCommand extends CommandGroup {
  private SetCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new SetCommand())
        .addSubcommand(new Add(terminal))
        .addSubcommand(new Remove(terminal))
        .addSubcommand(new Contains(terminal))
        .addSubcommand(new Get(terminal));
  }

  private abstract static class ElementCommand extends CollectionCommand {
    @Parameters(
        index = "1",
        paramLabel = "ELEMENT",
        description = "The element, encoded like the key.")
    String element = "";

    ElementCommand(Terminal terminal) {
      super(terminal);
    }
  }

  @Command(
      name = "add",
      description = "Adds an element to a set.",
      footer = {"%nExamples:", "  kv set add tags:ann vip -k carts"})
  private static final class Add extends ElementCommand implements WritingCommand {
    private Add(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      byte[] name = form.bytes(element);
      return run(rows -> {
        await(new AsyncSets(rows).add(keyBytes, name));
        print(List.of(), json -> json.bytes("element", name), () -> answers().line("added"));
        return Exit.OK.code();
      });
    }
  }

  @Command(
      name = "remove",
      description = "Removes an element from a set; exits with 1 when it was not there.",
      footer = {"%nExamples:", "  kv set remove tags:ann vip -k carts"})
  private static final class Remove extends ElementCommand implements WritingCommand {
    private Remove(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      byte[] name = form.bytes(element);
      return run(
          rows -> removed("element", name, await(new AsyncSets(rows).remove(keyBytes, name))));
    }
  }

  @Command(
      name = "contains",
      description = "Prints whether a set contains an element; exits with 1 when it does not.",
      footer = {"%nExamples:", "  kv set contains tags:ann vip -k carts"})
  private static final class Contains extends ElementCommand {
    private Contains(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      byte[] name = form.bytes(element);
      return run(rows -> {
        boolean found = await(new AsyncSets(rows).contains(keyBytes, name));
        print(
            List.of(),
            json -> json.bytes("element", name).field("found", found),
            () -> answers().line(Boolean.toString(found)));
        return exitCode(found);
      });
    }
  }

  @Command(
      name = "get",
      description = "Prints the elements of a set, one per line; exits with 1 when it is empty.",
      footer = {"%nExamples:", "  kv set get tags:ann -k carts"})
  private static final class Get extends CollectionCommand {

    private Get(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      return run(rows -> show(await(new AsyncSets(rows).get(keyBytes))));
    }

    private int show(Answer<Set<ByteString>> answer) {
      boolean found = !answer.value().isEmpty();
      print(
          answer.receipts(),
          json -> {
            json.field("found", found);
            CollectionOutput.writeElements(json, answer.value());
          },
          found
              ? () -> CollectionOutput.printElements(terminal, answer.value())
              : () -> terminal.say("kv: there is no set '" + key + "'"));
      return exitCode(found);
    }
  }
}
