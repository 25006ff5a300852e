package io.capstan.client.shell.data;

import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.WritingCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv getdel} command, which deletes one row and prints its value. */
@Command(
    name = "getdel",
    description = "Deletes a key, and prints its value, byte for byte; exits with 1 without a row.",
    footer = {
      "%nExamples:",
      "  kv getdel job:17",
      "%nA value of more than 8 KiB is refused, and nothing is deleted: use kv get and kv cas then."
    })
public final class GetAndDeleteCommand implements Callable<Integer>, WritingCommand {
  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  private final Terminal terminal;

  public GetAndDeleteCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    byte[] bytes = form.bytes(key);
    return request.run(terminal, rows -> delete(rows, bytes));
  }

  private int delete(Keyspace rows, byte[] bytes) {
    Answer<WriteResult.GetAndSet> answer = rows.getAndDelete(bytes);
    new Answers(terminal, request.json()).oldValue(key, bytes, answer);
    return (answer.value().oldValue().isPresent() ? Exit.OK : Exit.NOT_FOUND).code();
  }
}
