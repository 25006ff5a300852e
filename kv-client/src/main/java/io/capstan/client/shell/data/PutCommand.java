package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.TransactionContext;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import io.capstan.client.shell.output.Bytes;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv put} command, which writes one row. */
@Command(
    name = "put",
    description = "Writes the value of a key.",
    footer = {
      "%nExamples:",
      "  kv put greeting hello",
      "  kv put photo --file photo.jpg",
      "  date | kv put now",
      "  kv put otp 481516 --ttl 30s",
      "  kv put otp 234200 --keep-expiry",
      "  kv put limit -- -5             a value that begins with - goes after --",
      "  kv put cart 'milk, eggs' -k carts --seen AbCd    replaces what kv get has shown with AbCd",
      "%nIn an EVENTUAL keyspace the write with the latest stamp wins, which may be an earlier"
          + " write",
      "from a client whose clock is ahead. The result is then superseded, with exit code 0."
    })
public final class PutCommand implements Callable<Integer>, TransactionStep, WritingCommand {
  private static final String SUPERSEDED =
      "superseded: a later write of this key holds; this value was not kept";

  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();
  @Mixin private ValueInput input = new ValueInput();
  @Mixin private TtlFlag ttl = new TtlFlag();
  @Mixin private KeepExpiryFlag keepExpiry = new KeepExpiryFlag();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "The value; read from standard input if - or omitted.")
  private @Nullable String value;

  @Option(
      names = "--seen",
      paramLabel = "none|SEEN",
      description =
          "In a keyspace with siblings, replaces only the values that kv get showed"
              + " together with this token. With the word none, replaces no value. Default:"
              + " replaces all current values.")
  private @Nullable String seen;

  private final Terminal terminal;

  public PutCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    byte[] content = input.read(value, terminal);
    return request.run(
        terminal,
        rows -> {
          if (SiblingValues.areIn(rows)) {
            if (keepExpiry.given()) {
              throw CommandFailed.usage(
                  "--keep-expiry needs a STRONG keyspace", "use --ttl instead");
            }
            return new SiblingValues(terminal, request.json(), rows)
                .put(bytes, content, ttl.ttl(), seen);
          }
          if (seen != null) {
            throw CommandFailed.usage(
                "--seen is for keyspaces that keep siblings, and '" + rows.name() + "' does not",
                "leave it out");
          }
          return put(rows, bytes, content);
        });
  }

  @Override
  public int runIn(TransactionContext transaction) {
    byte[] bytes = form.bytes(key);
    byte[] content = input.read(value, terminal);
    if (keepExpiry.given()) {
      transaction.putKeepingExpiry(request.keyspace(), bytes, content, ttl.ttl());
    } else {
      transaction.put(request.keyspace(), bytes, content, ttl.ttl());
    }
    new Answers(terminal, request.json()).queued(bytes);
    return Exit.OK.code();
  }

  private int put(Keyspace rows, byte[] bytes, byte[] content) {
    Answer<WriteResult.Put> answer =
        keepExpiry.given()
            ? rows.putKeepingExpiry(bytes, content, ttl.ttl())
            : rows.put(bytes, content, ttl.ttl());
    String version = Bytes.hex(answer.value().version());
    boolean superseded = answer.value().superseded();
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json ->
            json.bytes("key", bytes)
                .field("version", version)
                .fieldIf(superseded, "superseded", true),
        () -> answers.line(superseded ? SUPERSEDED : "version " + version));
    return Exit.OK.code();
  }
}
