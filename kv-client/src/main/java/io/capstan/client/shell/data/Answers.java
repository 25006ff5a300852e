package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Receipt;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.Optional;

/**
 * The result printer for data commands. Results go to standard output as text or JSON; receipts go
 * to standard error, or into the JSON object.
 */
record Answers(Terminal terminal, boolean json) {
  /** Prints one result, using {@code fields} for JSON output and {@code text} otherwise. */
  void print(List<Receipt> receipts, JsonWriter.Fields fields, Runnable text) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          out -> {
            fields.writeTo(out);
            writeReceipts(out, receipts);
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
    print(List.of(), json -> json.bytes("key", key).field("queued", true), () -> line("queued"));
  }

  /** Prints the previous value returned by a get-and-set or get-and-delete. */
  void oldValue(String key, byte[] bytes, Answer<WriteResult.GetAndSet> answer) {
    Optional<byte[]> value = answer.value().oldValue();
    print(
        answer.receipts(),
        json -> {
          json.bytes("key", bytes).field("found", value.isPresent());
          if (value.isPresent()) {
            json.bytes("value", value.get());
          }
          json.field("version", Bytes.hex(answer.value().version()));
        },
        () ->
            value.ifPresentOrElse(
                this::value, () -> terminal.say("kv: there was no row '" + key + "'")));
  }

  private static void writeReceipts(JsonWriter json, List<Receipt> receipts) {
    if (receipts.isEmpty()) {
      return;
    }
    json.objects("receipts", receipts, ReceiptText::writeTo);
  }
}
