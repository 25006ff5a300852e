package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.Value;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Json;
import java.time.Instant;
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
public final class GetCommand implements Callable<Integer> {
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

  private int get(Keyspace rows, byte[] bytes) {
    Answer<Optional<Value>> answer = rows.get(bytes);
    Optional<Value> value = answer.value();
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json -> {
          Json.bytesField(json, "key", bytes);
          json.writeBooleanField("found", value.isPresent());
          if (value.isPresent()) {
            Json.bytesField(json, "value", value.get().bytes());
            json.writeStringField("version", Bytes.hex(value.get().version()));
            Optional<Instant> expiry = value.get().expiresAt();
            if (expiry.isPresent()) {
              json.writeStringField("expires_at", expiry.get().toString());
            }
          }
        },
        () ->
            value
                .map(Value::bytes)
                .ifPresentOrElse(
                    answers::value, () -> terminal.say("kv: there is no row '" + key + "'")));
    return (value.isPresent() ? Exit.OK : Exit.NOT_FOUND).code();
  }
}
