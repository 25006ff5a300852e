package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.Receipt;
import io.capstan.client.TransactionContext;
import io.capstan.client.Value;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv get} command, which prints one row's value verbatim. */
@Command(
    name = "get",
    description = "Prints the value of a key, byte for byte.",
    footer = {
      "%nExamples:",
      "  kv get greeting",
      "  kv get greeting --level strong --receipt",
      "  kv get greeting --json                      the version too, for kv cas, and the expiry",
      "  kv get photo > photo.jpg                    a newline is added on a terminal and in kv"
          + " shell",
      "%nIn a keyspace with siblings, a key may have several values, which were written",
      "concurrently. They are printed one per line, latest first; --json shows them in full."
    })
public final class GetCommand implements Callable<Integer>, TransactionStep {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  private final Terminal terminal;

  public GetCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    return request.run(
        terminal,
        rows ->
            SiblingValues.areIn(rows)
                ? new SiblingValues(terminal, request.json(), rows).get(key, bytes)
                : get(rows, bytes));
  }

  @Override
  public int runIn(TransactionContext transaction) {
    byte[] bytes = form.bytes(key);
    return print(bytes, transaction.get(request.keyspace(), bytes), List.of(), json -> {});
  }

  private int get(Keyspace rows, byte[] bytes) {
    Answer<Optional<Value>> answer = rows.get(bytes);
    Optional<Value> value = answer.value();
    return print(
        bytes,
        value.map(Value::bytes),
        answer.receipts(),
        json -> writeMetadata(json, value.orElseThrow()));
  }

  private static void writeMetadata(JsonWriter json, Value value) {
    json.field("version", Bytes.hex(value.version()))
        .optional("expires_at", value.expiresAt().map(Instant::toString).orElse(null));
  }

  /** Prints the result. Calls {@code metadata} only if there is a value. */
  private int print(
      byte[] bytes, Optional<byte[]> value, List<Receipt> receipts, JsonWriter.Fields metadata) {
    var answers = new Answers(terminal, request.json());
    answers.print(
        receipts,
        json -> {
          json.bytes("key", bytes).field("found", value.isPresent());
          if (value.isPresent()) {
            json.bytes("value", value.get());
            metadata.writeTo(json);
          }
        },
        () ->
            value.ifPresentOrElse(
                answers::value, () -> terminal.say("kv: there is no row '" + key + "'")));
    return (value.isPresent() ? Exit.OK : Exit.NOT_FOUND).code();
  }
}
