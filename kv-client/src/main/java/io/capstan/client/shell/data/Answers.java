package io.capstan.client.shell.data;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.client.Answer;
import io.capstan.client.Receipt;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The result printer for data commands. Results go to standard output as text or JSON; receipts go
 * to standard error, or into the JSON object.
 */
record Answers(Terminal terminal, boolean json) {
  /** Prints one result, using {@code fields} for JSON output and {@code text} otherwise. */
  void print(List<Receipt> receipts, Json.Fields fields, Runnable text) {
    if (json) {
      Json.print(
          terminal.out(),
          generator -> {
            fields.writeTo(generator);
            writeReceipts(generator, receipts);
          });
      return;
    }
    text.run();
    printReceipts(receipts);
  }

  private void printReceipts(List<Receipt> receipts) {
    receipts.stream()
        .flatMap(receipt -> ReceiptText.lines(receipt).stream())
        .forEach(terminal::say);
  }

  void line(String line) {
    terminal.out().println(line);
  }

  /** Prints a value verbatim, followed by a newline on a terminal or in the kv shell. */
  void value(byte[] value) {
    terminal.out().write(value, 0, value.length);
    if (terminal.interactive().out() || terminal.shared().isPresent()) {
      terminal.out().println();
    }
  }

  /** Reports a write that a transaction buffers until its commit. */
  void queued(byte[] key) {
    print(
        List.of(),
        json -> {
          Json.bytesField(json, "key", key);
          json.writeBooleanField("queued", true);
        },
        () -> line("queued"));
  }

  /** Prints the previous value returned by a get-and-set or get-and-delete. */
  void oldValue(String key, byte[] bytes, Answer<WriteResult.GetAndSet> answer) {
    Optional<byte[]> value = answer.value().oldValue();
    print(
        answer.receipts(),
        json -> {
          Json.bytesField(json, "key", bytes);
          json.writeBooleanField("found", value.isPresent());
          if (value.isPresent()) {
            Json.bytesField(json, "value", value.get());
          }
          json.writeStringField("version", Bytes.hex(answer.value().version()));
        },
        () ->
            value.ifPresentOrElse(
                this::value, () -> terminal.say("kv: there was no row '" + key + "'")));
  }

  private static void writeReceipts(JsonGenerator json, List<Receipt> receipts) throws IOException {
    if (receipts.isEmpty()) {
      return;
    }
    json.writeArrayFieldStart("receipts");
    for (Receipt receipt : receipts) {
      json.writeStartObject();
      ReceiptText.writeTo(json, receipt);
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
