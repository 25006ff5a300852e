package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import io.capstan.client.shell.output.Bytes;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv cas} command, which conditionally writes or deletes one row. */
@Command(
    name = "cas",
    description = "Writes a key only if its row is as expected.",
    footer = {
      "%nExamples:",
      "  kv cas lock --absent worker-7 --ttl 30s",
      "  kv cas lock --version 0a1b2c worker-8      the version is in kv get lock --json",
      "  kv cas lock --version 0a1b2c --delete",
      "  kv cas order:7 --equals open paid          only if the value is open",
      "  kv cas config --present --file new.json    only if there is a row",
      "%nExits with 3 and prints the row's current version if the condition does not hold."
    })
public final class CompareAndSetCommand implements Callable<Integer>, WritingCommand {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();
  @Mixin private ValueInput input = new ValueInput();
  @Mixin private TtlFlag ttl = new TtlFlag();
  @Mixin private KeepExpiryFlag keepExpiry = new KeepExpiryFlag();

  @ArgGroup(multiplicity = "1")
  private Expectation expectation = new Expectation();

  @Option(names = "--delete", description = "Deletes the row instead of writing a value.")
  private boolean delete;

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "The value; read from standard input if - or omitted.")
  private @Nullable String value;

  private final Terminal terminal;

  public CompareAndSetCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  private static final class Expectation {
    @Option(names = "--version", paramLabel = "HEX", description = "The row has this version.")
    private @Nullable String version;

    @Option(names = "--equals", paramLabel = "OLD", description = "The row has this value.")
    private @Nullable String value;

    @Option(
        names = "--equals-file",
        paramLabel = "PATH",
        description = "The row has the value that this file holds.")
    private @Nullable Path file;

    @Option(names = "--present", description = "There is a row.")
    private boolean present;

    @Option(names = "--absent", description = "There is no row.")
    private boolean absent;

    Expected expected() {
      if (value != null) {
        return Expected.value(value.getBytes(StandardCharsets.UTF_8));
      }
      if (file != null) {
        return Expected.value(ValueInput.read(file));
      }
      if (present) {
        return Expected.present();
      }
      if (absent || version == null) {
        return Expected.absent();
      }
      try {
        return Expected.version(HexFormat.of().parseHex(version));
      } catch (IllegalArgumentException e) {
        throw CommandFailed.usage(
            "--version '" + version + "' is not hexadecimal", "see: kv get KEY --json");
      }
    }
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    Expected expected = expectation.expected();
    if (delete && (value != null || input.hasFile())) {
      throw CommandFailed.usage("--delete takes no value", "leave one of them out");
    }
    if (delete && ttl.given()) {
      throw CommandFailed.usage("--delete takes no --ttl", "leave one of them out");
    }
    if (delete && keepExpiry.given()) {
      throw CommandFailed.usage("--delete takes no --keep-expiry", "leave one of them out");
    }
    byte @Nullable [] content = delete ? null : input.read(value, terminal);
    return request.run(terminal, rows -> compareAndSet(rows, bytes, expected, content));
  }

  private int compareAndSet(
      Keyspace rows, byte[] bytes, Expected expected, byte @Nullable [] content) {
    Answer<CasOutcome> answer =
        content == null
            ? rows.compareAndDelete(bytes, expected)
            : set(rows, bytes, expected, content);
    CasOutcome outcome = answer.value();
    Optional<String> version = outcome.version().map(Bytes::hex);
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json -> {
          json.bytes("key", bytes).field("applied", outcome.applied());
          if (version.isPresent()) {
            json.field("version", version.get());
          }
        },
        () -> answers.line(describe(outcome.applied(), version)));
    return (outcome.applied() ? Exit.OK : Exit.REFUSED).code();
  }

  private Answer<CasOutcome> set(Keyspace rows, byte[] bytes, Expected expected, byte[] content) {
    return keepExpiry.given()
        ? rows.compareAndSetKeepingExpiry(bytes, expected, content, ttl.ttl())
        : rows.compareAndSet(bytes, expected, content, ttl.ttl());
  }

  private static String describe(boolean applied, Optional<String> version) {
    return (applied ? "applied; " : "not applied; ")
        + version.map(hex -> "the row is in version " + hex).orElse("there is no row");
  }
}
