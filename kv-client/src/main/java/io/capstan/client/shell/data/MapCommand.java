package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.Value;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv map} commands, which read and change CRDT maps. */
@Command(
    name = "map",
    description = "Writes, removes and reads the fields of a map, in a keyspace with siblings.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv keyspace create carts --mode eventual --siblings",
      "  kv map put cart:ann milk 2 -k carts",
      "  kv map get cart:ann -k carts",
      "%nA put wins over a concurrent removal. Of concurrent puts of a field, the latest wins."
    })
public final class MapCommand extends CommandGroup {
  private MapCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new MapCommand())
        .addSubcommand(new Put(terminal))
        .addSubcommand(new Remove(terminal))
        .addSubcommand(new Get(terminal));
  }

  @Command(
      name = "put",
      description = "Writes one field of a map.",
      footer = {
        "%nExamples:",
        "  kv map put cart:ann milk 2 -k carts",
        "  kv map put user:ann photo --file photo.jpg --ttl 7d -k carts"
      })
  private static final class Put extends CollectionCommand implements WritingCommand {
    @Mixin private ValueInput input = new ValueInput();
    @Mixin private TtlFlag ttl = new TtlFlag();

    @Parameters(index = "1", paramLabel = "FIELD", description = "The field, encoded like the key.")
    private String field = "";

    @Parameters(
        index = "2",
        arity = "0..1",
        paramLabel = "VALUE",
        description = "The value; read from standard input if - or omitted.")
    private @Nullable String value;

    private Put(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      byte[] name = form.bytes(field);
      byte[] content = input.read(value, terminal);
      return run(rows -> {
        await(new AsyncMaps(rows).put(keyBytes, name, content, ttl.ttl()));
        print(List.of(), json -> json.bytes("field", name), () -> answers().line("written"));
        return Exit.OK.code();
      });
    }
  }

  @Command(
      name = "remove",
      description = "Removes one field of a map; exits with 1 when it was not there.",
      footer = {"%nExamples:", "  kv map remove cart:ann milk -k carts"})
  private static final class Remove extends CollectionCommand implements WritingCommand {
    @Parameters(index = "1", paramLabel = "FIELD", description = "The field, encoded like the key.")
    private String field = "";

    private Remove(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      byte[] name = form.bytes(field);
      return run(rows -> removed("field", name, await(new AsyncMaps(rows).remove(keyBytes, name))));
    }
  }

  @Command(
      name = "get",
      description = "Prints one field of a map, or all fields; exits with 1 when there is none.",
      footer = {
        "%nExamples:",
        "  kv map get cart:ann milk -k carts    the value, byte for byte",
        "  kv map get cart:ann -k carts         one line per field: name, tab, value"
      })
  private static final class Get extends CollectionCommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "FIELD",
        description = "The field, encoded like the key; default: all fields.")
    private @Nullable String field;

    private Get(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      byte[] keyBytes = form.bytes(key);
      if (field == null) {
        return run(rows -> showAll(await(new AsyncMaps(rows).get(keyBytes))));
      }
      byte[] name = form.bytes(field);
      return run(rows -> show(name, await(new AsyncMaps(rows).get(keyBytes, name))));
    }

    private int showAll(Answer<Map<ByteString, Value>> answer) {
      boolean found = !answer.value().isEmpty();
      print(
          answer.receipts(),
          json -> {
            json.field("found", found);
            CollectionOutput.writeFields(json, answer.value());
          },
          found
              ? () -> CollectionOutput.printFields(terminal, answer.value())
              : () -> terminal.say("kv: there is no map '" + key + "'"));
      return exitCode(found);
    }

    private int show(byte[] name, Answer<Optional<Value>> answer) {
      Optional<Value> value = answer.value();
      print(
          answer.receipts(),
          json -> {
            json.bytes("field", name).field("found", value.isPresent());
            if (value.isPresent()) {
              CollectionOutput.writeValue(json, value.get());
            }
          },
          () ->
              value
                  .map(Value::bytes)
                  .ifPresentOrElse(
                      answers()::value,
                      () ->
                          terminal.say("kv: there is no field '" + field + "' in '" + key + "'")));
      return exitCode(value.isPresent());
    }
  }
}
