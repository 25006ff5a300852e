package io.capstan.client.shell.data;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Receipt;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The options and behavior that the subcommands of {@code kv set} and {@code kv map} share. */
abstract class CollectionCommand implements Callable<Integer> {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin KeyForm form = new KeyForm();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String key = "";

  final Terminal terminal;

  CollectionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Runs {@code work} on the chosen keyspace, which must keep siblings. */
  final int run(ToIntFunction<AsyncKeyspace> work) {
    return request.run(
        terminal,
        rows -> {
          // The request itself reports an unknown keyspace.
          if (await(rows.async().described()).filter(found -> !found.getSiblings()).isPresent()) {
            throw CommandFailed.usage(
                "sets and maps need a keyspace that keeps siblings, and '"
                    + rows.name()
                    + "' does not",
                "choose one with -k, or create one: kv keyspace create NAME --mode eventual --siblings");
          }
          return work.applyAsInt(rows.async());
        });
  }

  final Answers answers() {
    return new Answers(terminal, request.json());
  }

  /** Prints a result. In JSON, the key precedes {@code fields}. */
  final void print(List<Receipt> receipts, JsonWriter.Fields fields, Runnable text) {
    answers()
        .print(
            receipts,
            json -> {
              json.bytes("key", form.bytes(key));
              fields.writeTo(json);
            },
            text);
  }

  /**
   * Prints the result of a removal and returns the exit code.
   *
   * @param kind {@code element} or {@code field}
   */
  final int removed(String kind, byte[] name, boolean existed) {
    print(
        List.of(),
        json -> json.bytes(kind, name).field("existed", existed),
        () -> answers().line(existed ? "removed" : "there was no such " + kind));
    return exitCode(existed);
  }

  static int exitCode(boolean found) {
    return (found ? Exit.OK : Exit.NOT_FOUND).code();
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
