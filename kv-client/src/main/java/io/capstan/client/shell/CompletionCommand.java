package io.capstan.client.shell;

import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv completion} command. */
@Command(
    name = "completion",
    description = "Prints the shell completion script for kv.",
    footer = {
      "%nExamples:",
      "  source <(kv completion bash)                       for this session",
      "  kv completion bash > ~/.local/share/bash-completion/completions/kv",
      "  echo 'source <(kv completion zsh)' >> ~/.zshrc"
    })
final class CompletionCommand implements Callable<Integer> {
  /** Lets zsh discover the file. The script itself enables zsh's bash completion emulation. */
  private static final String ZSH_HEADER = "#compdef kv";

  @Parameters(paramLabel = "bash|zsh", description = "The shell: ${COMPLETION-CANDIDATES}.")
  private Interpreter interpreter = Interpreter.bash;

  private final Terminal terminal;

  /** Supported shells, spelled as on the command line. */
  private enum Interpreter {
    bash,
    zsh
  }

  CompletionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (interpreter == Interpreter.zsh) {
      terminal.out().println(ZSH_HEADER);
    }
    terminal.out().println(AutoComplete.bash("kv", Kv.commandLine(terminal, "")));
    return Exit.OK.code();
  }
}
