package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import io.capstan.client.shell.output.Bytes;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv touch} command, which changes the TTL of one row. */
@Command(
    name = "touch",
    description = "Changes when a row expires, and leaves its value; exits with 1 without a row.",
    footer = {"%nExamples:", "  kv touch session:ann --ttl 30m", "  kv touch draft:7 --forever"})
public final class TouchCommand implements Callable<Integer>, WritingCommand {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @ArgGroup(multiplicity = "1")
  private Life life = new Life();

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  private final Terminal terminal;

  public TouchCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  private static final class Life {
    @Option(
        names = "--ttl",
        paramLabel = "TIME",
        converter = TtlFlag.Ttl.class,
        description = "The new TTL, counted from now, such as 30s, 12h or 7d.")
    private Duration ttl = Duration.ZERO;

    @Option(names = "--forever", description = "The row never expires.")
    private boolean forever;
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    return request.run(terminal, rows -> touch(rows, bytes));
  }

  private int touch(Keyspace rows, byte[] bytes) {
    Answer<WriteResult.Touch> answer = rows.touch(bytes, life.forever ? Duration.ZERO : life.ttl);
    boolean existed = answer.value().existed();
    String version = Bytes.hex(answer.value().version());
    var answers = new Answers(terminal, request.json());
    answers.print(
        answer.receipts(),
        json ->
            json.bytes("key", bytes).field("existed", existed).fieldIf(existed, "version", version),
        () -> answers.line(existed ? "version " + version : "there is no row"));
    return (existed ? Exit.OK : Exit.NOT_FOUND).code();
  }
}
