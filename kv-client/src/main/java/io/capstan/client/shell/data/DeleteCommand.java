package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.TransactionContext;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import io.capstan.client.shell.output.Bytes;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv del} command, which deletes one row or a key range. */
@Command(
    name = "del",
    aliases = "delete",
    description = "Deletes a key, or all keys of a range; exits with 1 when the key had no row.",
    footer = {
      "%nExamples:",
      "  kv del greeting",
      "  kv del hits --counter -k carts     only the counter, in a keyspace with siblings",
      "  kv del --prefix user:7:            asks first",
      "  kv del --start b --end d --yes     from b (inclusive) to d (exclusive)",
      "%nA range is deleted in batches of up to 1000 rows, shard by shard. If interrupted, run it"
          + " again.",
      "%nIn an EVENTUAL keyspace, a write with a later stamp may exist. In that case the result is",
      "superseded, and nothing is deleted."
    })
public final class DeleteCommand implements Callable<Integer>, TransactionStep, WritingCommand {
  private static final String SUPERSEDED =
      "superseded: a later write of this key holds; nothing was deleted";

  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Parameters(arity = "0..1", paramLabel = "KEY", description = "The key.")
  private @Nullable String key;

  @Option(names = "--prefix", paramLabel = "PREFIX", description = "All keys with this prefix.")
  private String prefix = "";

  @Option(names = "--start", paramLabel = "KEY", description = "The start key, inclusive.")
  private String start = "";

  @Option(names = "--end", paramLabel = "KEY", description = "The end key, exclusive.")
  private @Nullable String end;

  @Option(names = "--yes", description = "Deletes a range without asking.")
  private boolean confirmed;

  @Option(
      names = "--counter",
      description =
          "In a keyspace with siblings: deletes only the key's counter. Concurrent increments survive.")
  private boolean counter;

  private final Terminal terminal;

  public DeleteCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    String before = Objects.requireNonNullElse(end, "");
    boolean isRange = !(prefix + start + before).isEmpty();
    if (isRange == (key != null)) {
      throw CommandFailed.usage(
          isRange
              ? "a key and a range cannot both be given"
              : "the key is missing, or the range is empty",
          "give a KEY, or --prefix, --start or --end; to delete all rows, use kv keyspace drop");
    }
    if (key != null) {
      byte[] bytes = form.bytes(key);
      return request.run(terminal, rows -> deleteKey(rows, bytes));
    }
    if (counter) {
      throw CommandFailed.usage("--counter deletes one counter, not a range", "give a KEY");
    }
    ScanRange range =
        ScanRange.prefix(form.bytes(prefix)).from(form.bytes(start)).to(form.bytes(before));
    warnOfBounds(range);
    return request.run(
        terminal,
        rows -> {
          var deleter = new RangeDeleter(terminal, rows, range, request.json());
          Exit exit = confirmed || deleter.isConfirmed() ? deleter.run() : Exit.REFUSED;
          return exit.code();
        });
  }

  private void warnOfBounds(ScanRange range) {
    if (end == null) {
      return;
    }
    if (range.end().isEmpty()) {
      terminal.warn("--end is empty, so the range has no end; leave it out if that is intended");
    } else if (Arrays.compareUnsigned(range.start().toByteArray(), range.end().toByteArray())
        >= 0) {
      terminal.warn("--start is not before --end in byte order, so the range has no rows");
    }
  }

  @Override
  public int runIn(TransactionContext transaction) {
    if (key == null) {
      throw CommandFailed.usage("the key is missing", "give a KEY");
    }
    byte[] bytes = form.bytes(key);
    transaction.delete(request.keyspace(), bytes);
    new Answers(terminal, request.json()).queued(bytes);
    return Exit.OK.code();
  }

  private int deleteKey(Keyspace rows, byte[] bytes) {
    if (SiblingValues.areIn(rows)) {
      var values = new SiblingValues(terminal, request.json(), rows);
      return counter ? values.deleteCounter(bytes) : values.delete(bytes);
    }
    if (counter) {
      throw CommandFailed.usage(
          "--counter is for keyspaces that keep siblings, and '" + rows.name() + "' does not",
          "leave it out");
    }
    return delete(rows, bytes);
  }

  private int delete(Keyspace rows, byte[] bytes) {
    Answer<WriteResult.Delete> answer = rows.delete(bytes);
    boolean existed = answer.value().existed();
    byte[] version = answer.value().version();
    boolean superseded = answer.value().superseded();
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json -> {
          json.bytes("key", bytes).field("existed", existed);
          if (version.length > 0) {
            json.field("version", Bytes.hex(version));
          }
          if (superseded) {
            json.field("superseded", true);
          }
        },
        () -> answers.line(superseded ? SUPERSEDED : existed ? "deleted" : "there was no row"));
    return (existed || superseded ? Exit.OK : Exit.NOT_FOUND).code();
  }
}
