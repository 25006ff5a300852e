package io.capstan.client.shell.data;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv getset} command, which writes one row and prints its previous value. */
@Command(
    name = "getset",
    description = "Writes a value, and prints the previous value, byte for byte.",
    footer = {
      "%nExamples:",
      "  kv getset token 7f3a --ttl 12h",
      "%nAn old value of more than 8 KiB is refused, and nothing is written: use kv cas then."
    })
public final class GetAndSetCommand implements Callable<Integer>, WritingCommand {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();
  @Mixin private ValueInput input = new ValueInput();
  @Mixin private TtlFlag ttl = new TtlFlag();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "The value; read from standard input if - or omitted.")
  private @Nullable String value;

  private final Terminal terminal;

  public GetAndSetCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    byte[] content = input.read(value, terminal);
    return request.run(
        terminal,
        rows -> {
          new Answers(terminal, request.json())
              .oldValue(key, bytes, rows.getAndSet(bytes, content, ttl.ttl()));
          return Exit.OK.code();
        });
  }
}
