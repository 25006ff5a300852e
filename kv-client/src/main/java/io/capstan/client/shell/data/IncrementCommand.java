package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Bounds;
import io.capstan.client.Keyspace;
import io.capstan.client.TransactionContext;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code kv incr} command, which adds to a numeric row or a CRDT counter. */
@Command(
    name = "incr",
    description = "Adds to a row that holds a decimal number, and prints the sum.",
    footer = {
      "%nExamples:",
      "  kv incr visits             a row that does not exist counts as 0",
      "  kv incr stock -5",
      "  kv incr stock -1 --min 0   exits with 3, and changes nothing, if none is left",
      "  kv incr hits:ann --ttl 1m  a new count every minute",
      "  kv incr sold -k carts --request-id order-17",
      "%nWith --min or --max, or between begin and commit, the sum is not printed, and the keyspace",
      "must be STRONG without history."
    })
public final class IncrementCommand implements Callable<Integer>, TransactionStep, WritingCommand {
  private static final Pattern NEGATIVE = Pattern.compile("-\\d+");

  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = TtlFlag.Ttl.class,
      description = "TTL if the row is created, such as 30s or 12h; default: no expiry.")
  private Duration ttl = Duration.ZERO;

  @Option(
      names = "--request-id",
      paramLabel = "ID",
      description =
          "In a keyspace with siblings: deduplicates the increment, so retries with this id count"
              + " once.")
  private @Nullable String requestId;

  @Option(names = "--min", paramLabel = "N", description = "Fails if the sum would be less than N.")
  private @Nullable Long min;

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "Fails if the sum would be greater than N.")
  private @Nullable Long max;

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "DELTA",
      defaultValue = "1",
      description = "What to add, from -2^63 to 2^63-1; default: ${DEFAULT-VALUE}.")
  private long delta = 1;

  @Spec private CommandSpec spec = CommandSpec.create();
  private final Terminal terminal;

  public IncrementCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireKey();
    byte[] bytes = form.bytes(key);
    if (min != null || max != null) {
      return incrementWithin(bounds(), bytes);
    }
    return request.run(
        terminal,
        rows -> {
          if (!SiblingValues.areIn(rows)) {
            if (requestId != null) {
              throw CommandFailed.usage(
                  "--request-id is for keyspaces that keep siblings", "leave it out");
            }
            return increment(rows, bytes);
          }
          if (!ttl.isZero()) {
            throw CommandFailed.usage(
                "counters in a keyspace with siblings cannot expire", "leave --ttl out");
          }
          return new SiblingValues(terminal, request.json(), rows).count(bytes, delta, requestId);
        });
  }

  @Override
  public List<String> ownOptions() {
    return List.of("--min", "--max");
  }

  @Override
  public int runIn(TransactionContext transaction) {
    requireKey();
    byte[] bytes = form.bytes(key);
    transaction.increment(request.keyspace(), bytes, delta, bounds(), ttl);
    new Answers(terminal, request.json()).queued(bytes);
    return Exit.OK.code();
  }

  private int incrementWithin(Bounds bounds, byte[] bytes) {
    if (requestId != null) {
      throw CommandFailed.usage(
          "--request-id is for keyspaces that keep siblings, whose counters have no bounds",
          "leave out either it, or --min and --max");
    }
    int code =
        request.transact(
            terminal, tx -> tx.increment(request.keyspace(), bytes, delta, bounds, ttl));
    var answers = new Answers(terminal, request.json());
    answers.print(
        List.of(),
        json -> json.bytes("key", bytes).field("applied", true),
        () -> answers.line("applied"));
    return code;
  }

  private Bounds bounds() {
    long least = min == null ? Long.MIN_VALUE : min;
    long greatest = max == null ? Long.MAX_VALUE : max;
    if (least > greatest) {
      throw CommandFailed.usage("--min " + min + " is greater than --max " + max, "swap them");
    }
    return Bounds.between(least, greatest);
  }

  /**
   * Rejects a negative number in the key position unless {@code --} was given, because it is
   * probably a delta whose key was omitted.
   */
  private void requireKey() {
    List<String> words = spec.commandLine().getParseResult().originalArgs();
    if (NEGATIVE.matcher(key).matches() && !words.contains("--")) {
      throw CommandFailed.usage(
          "the key is missing before " + key, "a key that begins with - goes after --");
    }
  }

  /** Adds a hint about a trailing newline, which piped values often have and users cannot see. */
  private static CapstanException endsWithLineEnd(CapstanException refusal) {
    return CapstanException.of(
        refusal.failure(),
        refusal.error().getMessage()
            + " (the value ends with a newline: write it with printf, or as an argument)");
  }

  private Answer<WriteResult.Increment> add(Keyspace rows, byte[] bytes) {
    try {
      return rows.increment(bytes, delta, ttl);
    } catch (CapstanException refusal) {
      boolean lineEnd =
          refusal.failure() == Failure.NOT_A_NUMBER
              && rows.get(bytes).value().filter(row -> endsWithLineEnd(row.bytes())).isPresent();
      throw lineEnd ? endsWithLineEnd(refusal) : refusal;
    }
  }

  private static boolean endsWithLineEnd(byte[] value) {
    return value.length > 0 && value[value.length - 1] == '\n';
  }

  private int increment(Keyspace rows, byte[] bytes) {
    Answer<WriteResult.Increment> answer = add(rows, bytes);
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json ->
            json.bytes("key", bytes)
                .field("value", answer.value().value())
                .field("version", Bytes.hex(answer.value().version())),
        () -> answers.line(Long.toString(answer.value().value())));
    return Exit.OK.code();
  }
}
